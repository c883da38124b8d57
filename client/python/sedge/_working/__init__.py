"""The worker: a group member that calls a handler for each record, with retries and dead letters."""
