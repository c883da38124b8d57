"""Connections to nodes, and the choice of a node for each request. Runs on the I/O thread."""
