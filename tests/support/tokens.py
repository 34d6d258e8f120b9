"""An issuer of OAuth tokens for tests: keys in a JWKS file, and JWTs signed by the `openssl` command.

    issuer = Issuer(folder)
    cluster.settings |= issuer.settings()
    connection.log_in(None, issuer.token("alice"), "OAUTHBEARER")
"""

import base64
import json
import secrets
import subprocess
import time
from pathlib import Path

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
