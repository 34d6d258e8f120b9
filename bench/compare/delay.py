"""A way to a server on this machine that delays its small requests. Answers pass in the kernel, so they cost little CPU."""

import contextlib
import fcntl
import os
import socket
import threading
import time

PIPE_BYTES = 1 << 20


class DelayedPort:
    """Lives as long as the process. What a client sends waits `seconds` for each read of it."""

    def __init__(self, target: int) -> None:
        self.seconds = 0.0
        self._target = target
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            client = self._listener.accept()[0]
            server = socket.create_connection(("127.0.0.1", self._target))
            for source, sink in ((client, server), (server, client)):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self._carry, args=(source, sink, source is client), daemon=True).start()

    def _carry(self, source: socket.socket, sink: socket.socket, delayed: bool) -> None:
        out, into = os.pipe()
        fcntl.fcntl(into, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        with contextlib.suppress(OSError):
            while left := os.splice(source.fileno(), into, PIPE_BYTES):
                if delayed:
                    time.sleep(self.seconds)
                while left:
                    left -= os.splice(out, sink.fileno(), left)
            sink.shutdown(socket.SHUT_WR)
        os.close(out)
        os.close(into)
