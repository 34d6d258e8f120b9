"""A TCP forwarder on 127.0.0.1. It stands for a DNS name that an operator moves, or for a listener that the operator closes."""

import socket
import threading
from contextlib import suppress

from relay import HOST, hang_up


class Forwarder:
    def __init__(self, port, destination):
        self.destination = destination  # the port that new connections go to
        self.drops_responses = False
        self._closed = False
        self._listener = socket.create_server((HOST, port))
        self._clients = set()
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self._closed = True
        hang_up([self._listener, *self._clients])

    def _accept(self):
        with self._listener, suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, client):
        self._clients.add(client)
        with client, suppress(OSError), socket.create_connection((HOST, self.destination)) as server:
            responses = threading.Thread(target=self._copy, args=(server, client, lambda: self.drops_responses), daemon=True)
            responses.start()
            self._copy(client, server, lambda: False)
            responses.join()
        self._clients.discard(client)

    def _copy(self, sender, receiver, drops):
        with suppress(OSError):
            receiver.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (content := sender.recv(65536)) and not self._closed:
                if not drops():
                    receiver.sendall(content)
        hang_up([sender, receiver])
