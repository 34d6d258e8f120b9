"""A way to a store on this machine that takes extents and throws them away, so that they cost as little CPU as a store elsewhere would."""

import http.client
import http.server
import socket
import threading
from contextlib import closing

READ_BYTES = 1 << 20


class Relay(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    rbufsize = 0  # the body stays in the socket
    server: "DiscardingPort"

    def relay(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        if self.command == "PUT" and "/topics/" in self.path:
            room = bytearray(READ_BYTES)
            while length and (taken := self.connection.recv_into(room, min(length, READ_BYTES), socket.MSG_TRUNC | socket.MSG_WAITALL)):
                length -= taken
            self.answer(200, {"ETag": '"discarded"'}, b"")
            return
        body = self.connection.recv(length, socket.MSG_WAITALL) if length else b""
        with closing(http.client.HTTPConnection("127.0.0.1", self.server.target)) as store:
            store.request(self.command, self.path, body, dict(self.headers))
            given = store.getresponse()
            headers = {name: given.headers[name] for name in ("ETag", "Content-Range") if name in given.headers}
            self.answer(given.status, headers, given.read())

    do_GET = do_PUT = do_DELETE = relay

    def answer(self, status: int, headers: dict[str, str], body: bytes) -> None:
        self.send_response_only(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


class DiscardingPort(http.server.ThreadingHTTPServer):
    """Lives as long as the process. All other requests go on to the port `target`."""

    def __init__(self, target: int) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.target = target
        threading.Thread(target=self.serve_forever, daemon=True).start()
