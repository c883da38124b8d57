"""sedged feeds systemd's watchdog while its event loop runs, and only then."""

import contextlib
import ctypes
import os
import socket

import pytest

from harness.node import PATIENCE_S

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
# A running node reports every second.
SILENCE_S = 2.5


@contextlib.contextmanager
def main_thread_stopped(pid):
    """Stops the event loop as a debugger would. Unlike with SIGSTOP, the node's other threads go on."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.ptrace(PTRACE_SEIZE, pid, None, None) != 0:
        pytest.skip(f"cannot trace a child process: {os.strerror(ctypes.get_errno())}")
    assert libc.ptrace(PTRACE_INTERRUPT, pid, None, None) == 0
    os.waitpid(pid, 0)
    try:
        yield
    finally:
        assert libc.ptrace(PTRACE_DETACH, pid, None, None) == 0


def receive(manager, wait_s):
    manager.settimeout(wait_s)
    try:
        return manager.recv(1024)
    except TimeoutError, BlockingIOError:
        return None


def test_watchdog_is_fed_only_while_the_event_loop_runs(new_node):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind("")  # the kernel chooses an abstract name
        variables = {"NOTIFY_SOCKET": "@" + manager.getsockname()[1:].decode(), "WATCHDOG_USEC": "2000000"}
        node = new_node(environment=variables).start()
        while not receive(manager, PATIENCE_S).startswith(b"READY=1"):
            pass
        assert receive(manager, PATIENCE_S) == b"WATCHDOG=1"

        with main_thread_stopped(node.pid):
            while receive(manager, 0):
                pass
            assert receive(manager, SILENCE_S) is None
        assert receive(manager, PATIENCE_S) == b"WATCHDOG=1"
        assert node.stop() == 0
