"""The shards and network threads of a broker that a test has started: which one has a group, and how to stall one."""

import contextlib
import ctypes
import errno
import os
import re
import unittest

from cluster import PEER_IS_KAFKA
from process import thread_files

SLOTS = 64  # raft/wire/links.h
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000  # __WALL
STALL_WARNING = 'kronika_health_warning{kind="shard_stalled"} 1\n'

needs_shards = unittest.skipIf(PEER_IS_KAFKA or "KRONIKA_PEER_TRANSPORT" in os.environ, "shards need Kronika with peer_transport: sockets")


def shard_of(group, shards):
    return 1 + (group + group // SLOTS) % SLOTS % shards


def threads_named(kind, pid):
    """{number: thread id}"""
    found = {}
    for thread, (comm,) in thread_files(pid, "comm").items():
        if name := re.fullmatch(rf"{kind}-(\d+)", comm):
            found.setdefault(int(name[1]), thread)
    return found


@contextlib.contextmanager
def stopped(thread):
    """Stops one thread of a broker that the test has started. A signal would stop all of them."""
    libc = ctypes.CDLL(None, use_errno=True)

    def ptrace(request):
        if libc.ptrace(*map(ctypes.c_long, (request, thread, 0, 0))) != 0:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    try:
        ptrace(PTRACE_SEIZE)
    except OSError as error:
        if error.errno not in (errno.EPERM, errno.ENOSYS):
            raise
        raise unittest.SkipTest(f"ptrace is not permitted here: {error.strerror}") from None
    ptrace(PTRACE_INTERRUPT)
    os.waitpid(thread, WAIT_FOR_THREADS)
    try:
        yield
    finally:
        try:
            ptrace(PTRACE_DETACH)
        except ProcessLookupError:  # The broker has exited, and its parent learns that only after the tracer has reaped the thread.
            os.waitpid(thread, WAIT_FOR_THREADS)
