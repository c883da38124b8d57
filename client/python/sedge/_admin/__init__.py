"""The admin logic that the blocking and the asyncio API share."""
