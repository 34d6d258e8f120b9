"""Kubernetes' own etcd, API server and controllers, with RBAC, in the namespace CONTROL of a hosts.Network."""

import contextlib
import http.client
import json
import secrets
import ssl

from process import run, wait_for

CONTROL = "control"
PORT = 6443
PROGRAMS = ("helm", "etcd", "kube-apiserver", "kube-controller-manager", "openssl")
CONTROLLERS = "statefulset,job,disruption,garbagecollector,root-ca-cert-publisher"


class ControlPlane(contextlib.ExitStack):
    def __init__(self, network, folder):
        super().__init__()
        self.network, self._folder, self._token = network, folder, secrets.token_hex()
        self.address = network.addresses[CONTROL]
        self._certificate, self._settings = folder / "api.pem", folder / "kubeconfig"

    def _run(self, *words):
        process = self.network.run(CONTROL, words, self._folder / f"{words[0]}.log")
        self.callback(process.stop, 1)

    def start(self):
        key, tokens = self._folder / "api.key", self._folder / "tokens"
        run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=api", "-addext", f"subjectAltName=IP:{self.address}",
             "-keyout", key, "-out", self._certificate])
        tokens.write_text(f"{self._token},test,1,system:masters\n")
        server = {"server": f"https://{self.address}:{PORT}", "certificate-authority": str(self._certificate)}
        self._settings.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test", "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        self._run("etcd", "--data-dir", self._folder / "etcd")
        self._run("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--bind-address={self.address}", f"--secure-port={PORT}",
                  f"--advertise-address={self.address}", f"--tls-cert-file={self._certificate}", f"--tls-private-key-file={key}",
                  f"--token-auth-file={tokens}", "--authorization-mode=RBAC", f"--service-account-key-file={key}",
                  f"--service-account-signing-key-file={key}", f"--service-account-issuer={server['server']}",
                  "--service-cluster-ip-range=10.98.0.0/24")
        wait_for(lambda: self.answers(self.address, PORT, "/readyz"), 180, "the API server is ready", 0.5)
        self._run("kube-controller-manager", f"--kubeconfig={self._settings}", "--secure-port=0", "--leader-elect=false",
                  f"--controllers={CONTROLLERS}", f"--root-ca-file={self._certificate}")

    def _exchange(self, host, port, *request):
        def there():
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # as a kubelet's probes
            with contextlib.closing(http.client.HTTPSConnection(host, port, timeout=30, context=context)) as connection:
                connection.request(*request)
                answer = connection.getresponse()
                return answer.status, answer.read()
        return self.network.call(CONTROL, there)

    def answers(self, host, port, path):
        try:
            return self._exchange(host, port, "GET", path)[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def ask(self, method, path, body=None):
        """The answer's JSON; None for 404."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        status, answer = self._exchange(self.address, PORT, method, path, body and json.dumps(body),
                                        {"Authorization": f"Bearer {self._token}", "Content-Type": f"application/{kind}"})
        assert status < 300 or status == 404, f"{method} {path}: {answer}"
        return None if status == 404 else json.loads(answer)

    def call(self, *words, check=True, stdin=None):
        """A program of this machine, in that network."""
        return run(["ip", "netns", "exec", self.network.namespace(CONTROL), *words], 600, check,
                   {"KUBECONFIG": str(self._settings), "HOME": str(self._folder), "NO_PROXY": "*", "no_proxy": "*"}, stdin)
