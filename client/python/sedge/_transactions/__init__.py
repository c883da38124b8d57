"""Transactions, which join a producer and group consumers."""
