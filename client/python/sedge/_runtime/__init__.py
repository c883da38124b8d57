"""The I/O thread of a client, and the ways in which blocking and asyncio callers wait for it."""
