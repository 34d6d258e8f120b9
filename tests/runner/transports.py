"""Runs the tests with real brokers with another transport between these than the default one."""

import subprocess

from jobs import ROOT


def environment(peers, folder):
    """For tests whose brokers speak "grpc" or "grpc+tls"; certificates go into `folder`."""
    chosen = {"KRONIKA_PEER_TRANSPORT": "grpc"}
    if peers == "grpc":
        return chosen
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", "/CN=peers",
                    "-days", "365", "-keyout", folder / "ca.key", "-out", folder / "ca.pem"], check=True, capture_output=True)
    program = ROOT / "tests" / "runner" / "with_peer_tls" / "kronika"  # the manual's commands call it by this name
    return chosen | {"KRONIKA_BIN": str(program), "KRONIKA_TEST_PEER_AUTHORITY": str(folder)}
