"""Authorities and certificates for tests, made when they run and independently of `kronika cert`."""

import datetime
import ipaddress
import ssl
from pathlib import Path
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

THIS_MACHINE = ("localhost", "127.0.0.1")


def replace(path, content):
    """A reader sees the old content or the new one."""
    draft = path.with_name(path.name + ".new")
    draft.touch(0o600)
    draft.write_bytes(content)
    draft.replace(path)
    return path


class Pair(NamedTuple):
    certificate: Path
    key: Path  # PKCS#8
    both: Path  # key, then certificate: a PEM key store of Java
    serial: int

    def copy_to(self, other):
        replace(other.key, self.key.read_bytes())
        replace(other.certificate, self.certificate.read_bytes())


def _alternative_name(text):
    try:
        return x509.IPAddress(ipaddress.ip_address(text))
    except ValueError:
        return x509.UniformResourceIdentifier(text) if ":" in text else x509.DNSName(text)


class Authority:
    def __init__(self, folder, name="ca"):
        self.folder = Path(folder) / name
        self.folder.mkdir(parents=True)
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = x509.Name.from_rfc4514_string(f"CN={name}")
        signs = x509.KeyUsage(digital_signature=False, content_commitment=False, key_encipherment=False, data_encipherment=False,
                              key_agreement=False, key_cert_sign=True, crl_sign=True, encipher_only=False, decipher_only=False)
        own = self._draft(self._name, self._key, 365).add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        own = own.add_extension(signs, critical=True).sign(self._key, hashes.SHA256())
        self.certificate = replace(self.folder / "ca.pem", own.public_bytes(Encoding.PEM))

    def _draft(self, name, key, days):
        now = datetime.datetime.now(datetime.UTC)
        end = now + datetime.timedelta(days)
        return (x509.CertificateBuilder().issuer_name(self._name).subject_name(name).public_key(key.public_key())
                .serial_number(x509.random_serial_number()).not_valid_before(min(now, end) - datetime.timedelta(1)).not_valid_after(end)
                .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
                .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(self._key.public_key()), critical=False))

    def issue(self, subject, hosts=(), days=90, key="ec"):
        """`subject` as in RFC 2253; `hosts` are names, IP addresses and URIs; with negative `days` it has expired."""
        private = ec.generate_private_key(ec.SECP256R1()) if key == "ec" else rsa.generate_private_key(65537, 2048)
        draft = self._draft(x509.Name.from_rfc4514_string(subject), private, days)
        if hosts:
            draft = draft.add_extension(x509.SubjectAlternativeName([_alternative_name(host) for host in hosts]), critical=False)
        made = draft.sign(self._key, hashes.SHA256())
        public, secret = made.public_bytes(Encoding.PEM), private.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        stem = self.folder / f"{made.serial_number:x}"
        return Pair(replace(stem.with_suffix(".pem"), public), replace(stem.with_suffix(".key"), secret),
                    replace(stem.with_suffix(".both"), secret + public), made.serial_number)

    def context(self, pair=None):
        """A client's, which trusts this authority and shows `pair`."""
        context = ssl.create_default_context(cafile=self.certificate)
        if pair:
            context.load_cert_chain(pair.certificate, pair.key)
        return context
