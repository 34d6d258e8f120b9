"""A client's messages of SCRAM (RFC 5802), PLAIN (RFC 4616) and OAUTHBEARER (RFC 7628); wire.Connection carries them."""

import base64
import hashlib
import hmac
import secrets

HASHES = {"SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512"}


def plain(user, password, acts_as=""):
    return f"{acts_as}\0{user}\0{password}".encode()


def bearer(token):
    return f"n,,\1auth=Bearer {token}\1\1".encode()


def salted(mechanism, password, salt, iterations):
    return hashlib.pbkdf2_hmac(HASHES[mechanism], password.encode(), salt, iterations)


class Scram:
    def __init__(self, user, password, mechanism="SCRAM-SHA-256", header="n,,", extensions=""):
        self.password, self.mechanism, self.header = password, mechanism, header
        self.nonce = secrets.token_hex(12)
        self._bare = f"n={user.replace('=', '=3D').replace(',', '=2C')},r={self.nonce}{extensions}"
        self.server_final = None  # as a server that knows the verifier says it

    def first(self):
        return (self.header + self._bare).encode()

    def final(self, server_first, nonce=None):
        """`nonce`: another one than the server told, under a proof that is right for it."""
        told = dict(field.split("=", 1) for field in server_first.decode().split(","))
        assert told["r"].startswith(self.nonce), "the server's nonce does not continue the client's"
        name = HASHES[self.mechanism]
        secret = salted(self.mechanism, self.password, base64.b64decode(told["s"]), int(told["i"]))
        head = f"c={base64.b64encode(self.header.encode()).decode()},r={nonce or told['r']}"
        signed = f"{self._bare},{server_first.decode()},{head}".encode()
        key = hmac.digest(secret, b"Client Key", name)
        signature = hmac.digest(hashlib.new(name, key).digest(), signed, name)
        self.server_final = b"v=" + base64.b64encode(hmac.digest(hmac.digest(secret, b"Server Key", name), signed, name))
        return head.encode() + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True)))
