"""An issuer of OAuth tokens for tests: keys in a JWKS file, and JWTs signed by the `openssl` command.

    issuer = Issuer(folder)
    cluster.settings |= issuer.settings()
    connection.log_in(None, issuer.token("alice"), "OAUTHBEARER")
"""

import base64
import json
import secrets
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl

from certificates import replace

ISSUER, AUDIENCE = "https://issuer.example", "kronika"


def encode(content):
    raw = content if isinstance(content, bytes) else json.dumps(content).encode()
    return base64.urlsafe_b64encode(raw).rstrip(b"=").decode()


def openssl(*words, given=b""):
    return subprocess.run(["openssl", *words], input=given, capture_output=True, check=True, timeout=120).stdout


class Key:
    """For RS256 or ES256."""

    def __init__(self, folder, algorithm="ES256", bits=2048):
        self.algorithm, self.id = algorithm, secrets.token_hex(4)
        self.file = Path(folder) / f"signing-{self.id}.key"
        if algorithm == "ES256":
            openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", self.file)
            point = openssl("pkey", "-in", self.file, "-pubout", "-outform", "DER")[-64:]
            numbers = {"kty": "EC", "crv": "P-256", "x": encode(point[:32]), "y": encode(point[32:])}
        else:
            openssl("genrsa", "-out", self.file, str(bits))
            modulus = openssl("rsa", "-in", self.file, "-noout", "-modulus").decode().partition("=")[2]
            numbers = {"kty": "RSA", "n": encode(bytes.fromhex(modulus)), "e": "AQAB"}
        self.jwk = numbers | {"kid": self.id, "use": "sig"}

    def sign(self, text, algorithm):
        padding = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"] if algorithm.startswith("PS") else []
        signature = openssl("dgst", f"-sha{algorithm[2:]}", "-sign", self.file, *padding, given=text.encode())
        if self.algorithm != "ES256":
            return signature
        # From DER's two integers to the two fixed fields of JWS.
        r, s = signature[4:4 + signature[3]], signature[6 + signature[3]:]
        return b"".join(number[-32:].rjust(32, b"\0") for number in (r, s))


class Issuer:
    def __init__(self, folder):
        self.file = Path(folder) / "keys.json"
        self.key = Key(folder, "RS256")
        self.publish(self.key.jwk)

    def publish(self, *jwks):
        replace(self.file, json.dumps({"keys": jwks}).encode())

    def settings(self):
        return {"sasl_mechanisms": "[SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER]", "oauth_keys": self.file,
                "oauth_issuer": ISSUER, "oauth_audience": AUDIENCE, "oauth_algorithms": "[RS256, PS256, ES256]"}

    def token(self, user, seconds=3600, key=None, header=None, **claims):
        """A claim or a field of the header that is None is left out."""
        key, now = key or self.key, int(time.time())
        header = {"alg": key.algorithm, "kid": key.id, "typ": "JWT"} | (header or {})
        claims = {"iss": ISSUER, "aud": AUDIENCE, "sub": user, "iat": now, "exp": now + seconds} | claims
        text = ".".join(encode({name: value for name, value in part.items() if value is not None}) for part in (header, claims))
        return f"{text}.{encode(key.sign(text, header['alg']))}"


class _ProviderRequest(BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(lambda provider: (200, provider.file.read_bytes()))

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        client, _, secret = base64.b64decode(self.headers["Authorization"].removeprefix("Basic ")).decode().partition(":")
        self.respond(lambda provider: provider.grant(client, secret, form))

    def respond(self, usual):
        provider = self.server.provider
        with provider.lock:
            provider.paths.append(self.path)
            status, body = provider.fault or usual(provider)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Location", f"{provider.url}/moved")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Provider(Issuer):
    """A context manager that serves keys (GET) and tokens (POST) on loopback, over TLS if it has a certificate `pair`."""

    def __init__(self, folder, pair=None):
        super().__init__(folder)
        self.secret, self.lifetime, self.lock = secrets.token_hex(12), 3600, threading.Lock()
        self.fault = None  # (status, body) of every response
        self.paths, self.grants = [], []
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), _ProviderRequest)
        self._server.provider = self
        if pair:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pair.certificate, pair.key)
            self._server.socket = context.wrap_socket(self._server.socket, server_side=True)
        self.url = f"{'https' if pair else 'http'}://127.0.0.1:{self._server.server_port}"

    def __enter__(self):
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self._server.shutdown()
        self._server.server_close()

    def settings(self):
        return super().settings() | {"oauth_keys": f"{self.url}/keys"}

    def grant(self, client, secret, form):
        if secret != self.secret or form.get("grant_type") != "client_credentials":
            return 401, json.dumps({"error": "invalid_client", "error_description": f"wrong secret {secret}"}).encode()
        self.grants.append((client, form.get("scope")))
        token = self.token(client, self.lifetime)
        return 200, json.dumps({"access_token": token, "token_type": "Bearer", "expires_in": self.lifetime}).encode()
