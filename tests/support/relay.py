"""A relay between clients and the brokers of a test's cluster. It shows the test the requests of one API, and lets it answer them.

Brokers name their own ports in answers; the relay puts its ports there, so that a client that begins at the relay stays there.
"""

import contextlib
import socket
import struct
import threading

import ports
import wire
from schemas import Codec

HOST = "127.0.0.1"


class Exchange:
    """A request and its response as dictionaries, with their sizes on the wire."""

    def __init__(self, api, frame, broker):
        reader = wire.Reader(frame)
        _, version, self._correlation = reader.take("hhi")
        self.client = reader.string()
        self._api, self._codec, self._frame, self._broker = api, Codec(api, version), frame, broker
        if self._codec.flexible:
            reader.tags()
        self._header = frame[:reader.position]
        self._response_tags = b"" if api.key == wire.API_VERSIONS else self._codec.no_tags
        self.request, self.request_bytes = self._codec.read(api.request, reader), 4 + len(frame)
        self.response = self.response_bytes = None

    def forward(self, **changes):
        """The broker's answer to the request, in which the fields of `changes` are replaced."""
        frame = self._header + self._codec.write(self._api.request, self.request | changes) if changes else self._frame
        answer = self._broker(frame)
        self.response = self._codec.read(self._api.response, wire.Reader(answer[4 + len(self._response_tags):]))
        self.response_bytes = 4 + len(answer)
        return answer

    def answer(self, response):
        """An answer that the broker has no part in."""
        self.response = response
        return struct.pack(">i", self._correlation) + self._response_tags + self._codec.write(self._api.response, response)


def read_frame(stream):
    head = stream.read(4)
    frame = stream.read(int.from_bytes(head, "big"))
    if len(head) < 4 or len(frame) < int.from_bytes(head, "big"):
        raise ConnectionError("the connection was closed")
    return frame


def hang_up(sockets):
    for each in list(sockets):
        with contextlib.suppress(OSError):  # the other end was first
            each.shutdown(socket.SHUT_RDWR)


class Relay:
    """Stands in for the cluster: `port` and `bootstrap` are the relay's, everything else is the cluster's.

    A connection has one request under way at a time, and each has to get an answer: a producer with acks=0 cannot use it.
    """

    def __init__(self, cluster):
        self._cluster = cluster
        self._base_port = ports.base_port(cluster.brokers, (0,))
        self._listeners = [socket.create_server((HOST, self.port(broker))) for broker in range(cluster.brokers)]
        self._clients = set()
        self.bootstrap = ",".join(f"{HOST}:{self.port(broker)}" for broker in range(cluster.brokers))
        self.watch(None)
        for broker in range(cluster.brokers):
            threading.Thread(target=self._accept, args=(broker,), daemon=True).start()

    def __getattr__(self, name):
        return getattr(self._cluster, name)

    def port(self, broker):
        return self._base_port + broker

    def command(self, *words, **options):
        return type(self._cluster).command(self, *words, **options)

    def watch(self, api, handle=Exchange.forward):
        """From now on `handle` answers the requests of `api`. Returns the list to which each Exchange is added once it is answered."""
        self._watched = api, handle, []
        return self._watched[2]

    def cut(self):
        """Closes the clients' connections."""
        hang_up(self._clients)

    def close(self):
        hang_up(self._listeners)
        self.cut()

    def _accept(self, broker):
        with self._listeners[broker] as listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(listener.accept()[0], broker), daemon=True).start()

    def _serve(self, client, broker):
        self._clients.add(client)
        with (client, contextlib.suppress(OSError), socket.create_connection((HOST, self._cluster.port(broker))) as server,
              client.makefile("rb") as requests, server.makefile("rb") as answers):
            def ask(frame):
                server.sendall(wire.blob(frame))
                return self._with_own_ports(read_frame(answers))
            while True:
                client.sendall(wire.blob(self._answer(read_frame(requests), ask)))
        self._clients.discard(client)

    def _answer(self, frame, ask):
        api, handle, exchanges = self._watched
        if api is None or api.key != int.from_bytes(frame[:2], "big"):
            return ask(frame)
        exchange = Exchange(api, frame, ask)
        answer = handle(exchange)
        exchanges.append(exchange)
        return answer

    def _with_own_ports(self, answer):
        for broker in range(len(self._listeners)):
            theirs, ours = (HOST.encode() + struct.pack(">i", each.port(broker)) for each in (self._cluster, self))
            answer = answer.replace(theirs, ours)
        return answer
