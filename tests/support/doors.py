"""Walks every route of the admin port, the console and the schema registry as one caller. The routes come from the product's tables.

    doors.py ADMIN_URL [REGISTRY_URL]    prints what an anonymous caller gets, as JSON; for another network namespace
"""

import http.client
import json
import re
import sys
import urllib.parse
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
TOPIC, RECORD, GROUP, SUBJECT = "payroll", "secret-salary", "auditors", "payroll-value"
SCHEMA = json.dumps({"schema": json.dumps({"type": "record", "name": "Bonus", "fields": []})})
PROBES = ("/livez", "/readyz", "/readyz/replicas")
# What a console's view may ask for. A change would be made to these.
FORM = urllib.parse.urlencode({"topic": TOPIC, "group": GROUP, "subject": SUBJECT, "from": "oldest", "partition": 0, "at": 0, "broker": 1})


class Door(NamedTuple):
    port: str
    method: str
    path: str
    body: str | None = None


def table(file, pattern):
    found = re.findall(pattern, (ROOT / file).read_text())
    assert len(found) > 30, f"the table of {file} has changed its form"
    return found


def doors():
    for method, path in table("broker/admin/routes.h", r'("[A-Z]+"|kAnyMethod),\s+"(/\S*)",\s+Need::'):
        value = {"/v1/balance/mode/*": "off", "/console/*": ""}.get(path, "1")
        yield Door("admin", "POST" if method == "kAnyMethod" else method.strip('"'), path.replace("*", value))
    for view in table("services/console/api.cc", r'\{"([a-z-]+)", &'):
        yield Door("admin", "POST", f"/console/api/{view}", FORM)
    for method, path in table("services/registry/api/routes.cc", r'\{"([A-Z]+)",\s+"(\S*)",'):
        filled = re.sub(r"\{\w+}", "1", path.replace("{subject}", SUBJECT))
        yield Door("registry", method, f"/{filled}", SCHEMA if method in ("POST", "PUT") else None)


def knock(door, urls, tls=None, authorization=None):
    """The status and the body."""
    url = urllib.parse.urlsplit(urls[door.port])
    connection = (http.client.HTTPSConnection(url.netloc, timeout=60, context=tls) if url.scheme == "https"
                  else http.client.HTTPConnection(url.netloc, timeout=60))
    headers = {"X-Kronika-Console": "1", "Content-Type": "application/json"} | ({"Authorization": authorization} if authorization else {})
    try:
        connection.request(door.method, door.path, door.body, headers)
        answer = connection.getresponse()
        return answer.status, answer.read().decode(errors="replace")
    finally:
        connection.close()


def opened_to_a_stranger(urls, **caller):
    """The doors that do not refuse a caller who has no login, and the probes that say more than their verdict."""
    found = []
    for door in (each for each in doors() if each.port in urls):
        status, text = knock(door, urls, **caller)
        if (status, text) != (200, "ok\n") if door.path in PROBES else status not in (401, 403):
            found.append(f"{door.port}: {door.method} {door.path}: {status} {text[:60]!r}")
    return found


def revealed(urls, **caller):
    """The doors that give a record, a schema, or a name that the request did not have."""
    found = []
    for door in doors():
        text = knock(door, urls, **caller)[1]
        asked = f"{door.path} {door.body}"
        if words := [word for word in (RECORD, "Salary", TOPIC, GROUP) if word in text and word not in asked]:
            found.append(f"{door.port}: {door.method} {door.path}: {words}")
        # The lists of the console take no name.
        if door.body == FORM and (words := [word for word in (TOPIC, GROUP) if word in knock(door._replace(body=""), urls, **caller)[1]]):
            found.append(f"{door.port}: {door.path} without a form: {words}")
    return found


if __name__ == "__main__":
    print(json.dumps(opened_to_a_stranger(dict(zip(("admin", "registry"), sys.argv[1:], strict=False)))))
