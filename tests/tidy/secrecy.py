"""Secrets are compared in constant time and not logged (CVE-2021-38153, CVE-2019-12399).

A Secret (base/crypto/secret.h) gives its bytes only through Reveal(), so this check reads the statements that call it.
It does not follow the bytes through a variable.
"""

import re

from tree import CODE, blank

HOME = "base/crypto/secret.cc"
EQUALITY = re.compile(r"Secret::operator==[^}]*\bCRYPTO_memcmp\(")
STATEMENT = re.compile(r"[^;{}]+")
REFUSED = (
    ((r"Reveal\(\)\)?\s*([=!]=|<=>|\.(compare|starts_with|ends_with)\b)|([=!]=|<=>)[^&|?,]*Reveal\(\)"
      r"|\b(memcmp|strn?cmp|equal|compare|starts_with|ends_with)\([^&|]*Reveal\(\)"),
     "the time of this comparison tells how many bytes are right; compare two Secrets with =="),
    (r"\b(Trace|Debug|Info|Warn|Error|Fail)\([\s\S]*Reveal\(\)", "a secret in a log line or an error's text"),
)


def check(tree):
    for name in tree.files(CODE):
        if name == HOME and not EQUALITY.search(blank(tree.text(name))):
            yield f"{name}: Secret's == has to use CRYPTO_memcmp"
        if name.startswith("tests/") or "Reveal()" not in tree.text(name):
            continue
        code = blank(tree.text(name))
        for statement in STATEMENT.finditer(code):
            for pattern, reason in REFUSED:
                if found := re.search(pattern, statement.group()):
                    line = code.count("\n", 0, statement.start() + found.start()) + 1
                    yield f"{name}:{line}: {reason}"
