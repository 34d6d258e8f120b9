"""MIT's KDC on loopback, with the realm REALM and a realm FOREIGN that it trusts. Nothing is looked up in DNS."""

import os
import secrets
import shutil

import ports
from process import Process, run, wait_for

REALM, FOREIGN = "HOME.TEST", "FOREIGN.TEST"
PATH = f"{os.environ['PATH']}:/usr/sbin"
# A ticket is accepted for this long after its expiry.
CLOCK_SKEW_SECONDS = 15


def missing():
    found = all(shutil.which(program, path=PATH) for program in ("krb5kdc", "kadmin.local", "kinit"))
    return None if found else "not installed: krb5-kdc, krb5-admin-server or krb5-user"


class Kdc:
    def __init__(self, folder):
        self.folder, self.port = folder, ports.free_port()
        folder.mkdir()
        address, config = f"127.0.0.1:{self.port}", folder / "krb5.conf"
        config.write_text(
            f"[libdefaults]\ndefault_realm = {REALM}\nclockskew = {CLOCK_SKEW_SECONDS}\nudp_preference_limit = 1\ndns_lookup_kdc = false\n"
            'dns_lookup_realm = false\ndns_uri_lookup = false\ndns_canonicalize_hostname = false\nrdns = false\nqualify_shortname = ""\n'
            f"[domain_realm]\nlocalhost = {REALM}\n[realms]\n"
            + "".join(f"{each} = {{\nkdc = {address}\n}}\n" for each in (REALM, FOREIGN)))
        (folder / "kdc.conf").write_text(
            f"[kdcdefaults]\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n[logging]\ndefault = STDERR\n[realms]\n" + "".join(
                f"{each} = {{\ndatabase_name = {folder}/{each}\nkey_stash_file = {folder}/{each}.stash\n}}\n" for each in (REALM, FOREIGN)))
        self.environment = {
            "PATH": PATH, "KRB5_CONFIG": str(config), "KRB5_KDC_PROFILE": f"{folder}/kdc.conf", "KRB5CCNAME": f"FILE:{folder}/no-tickets",
            "KRB5_CLIENT_KTNAME": f"FILE:{folder}/no-keytab", "JDK_JAVA_OPTIONS": f"-Djava.security.krb5.conf={config}"}
        password = secrets.token_hex(8)
        for realm in (REALM, FOREIGN):
            run(["kdb5_util", "-r", realm, "-P", password, "create", "-s"], environment=self.environment)
            self._admin(realm, "addprinc", "-pw", password, f"krbtgt/{REALM}@{FOREIGN}")
        self._principals, self._process = set(), None

    def start(self):
        self._process = Process(["krb5kdc", "-n", "-r", REALM, "-r", FOREIGN], self._new_file("log"), self.environment)
        wait_for(lambda: "commencing operation" in self._process.output(), 30, "the KDC listens")

    def stop(self):
        if self._process:
            self._process.stop()

    def _new_file(self, suffix):
        return self.folder / f"{secrets.token_hex(4)}.{suffix}"

    def _admin(self, realm, *words):
        run(["kadmin.local", "-r", realm, "-p", "admin", *words], environment=self.environment)

    def keytab(self, *names, realm=REALM, rotate=False):
        """A new file with the keys of these principals, which are created if necessary."""
        file = self._new_file("keytab")
        for principal in (f"{name}@{realm}" for name in names):
            if principal not in self._principals:
                self._admin(realm, "addprinc", "-randkey", principal)
                self._principals.add(principal)
            self._admin(realm, "ktadd", "-k", file, *([] if rotate else ["-norandkey"]), principal)
        return file

    def kinit(self, name, *words, realm=REALM):
        """A new ticket cache."""
        file = self._new_file("tickets")
        run(["kinit", "-c", file, "-kt", self.keytab(name, realm=realm), *words, f"{name}@{realm}"], environment=self.environment)
        return file

    def jaas(self, name):
        return ("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
                f'keyTab="{self.keytab(name)}" principal="{name}@{REALM}";')

    def properties(self, *lines):
        """A client's file that relies on GSSAPI being the default mechanism."""
        file = self._new_file("properties")
        file.write_text("\n".join(("security.protocol=SASL_PLAINTEXT", "sasl.kerberos.service.name=kafka", *lines, "")))
        return file
