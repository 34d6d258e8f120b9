"""Calls the admin port with a client that openapi-python-client generates from the broker's OpenAPI document.

    generated_client.py URL FOLDER          generates the client
    generated_client.py URL FOLDER CALLS    calls it

Runs with the packages of requirements.txt. CALLS is a JSON list of [operationId, {argument: value}]. Fails if the document is
invalid, the generator warns, or a response does not match its schema; an undeclared member counts as a mismatch. Prints one
line of JSON for each call, with the status, the type that the client parsed, and the body if that is JSON.
"""

import importlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import httpx
from openapi_schema_validator import OAS30Validator
from openapi_spec_validator import OpenAPIV30SpecValidator

PACKAGE = "kronika_admin"


def generate(document, folder):
    (folder / "openapi.json").write_text(json.dumps(document))
    programs = Path(sys.executable).parent
    subprocess.run([programs / "openapi-python-client", "generate", "--path", folder / "openapi.json", "--meta", "none",
                    "--output-path", folder / PACKAGE, "--fail-on-warning"],
                   check=True, stdout=sys.stderr, env={**os.environ, "PATH": str(programs)})


def closed(schema):
    """The schema, in which no object may have undeclared members. The document itself leaves room for those of later releases."""
    if not isinstance(schema, dict):
        return schema
    return {key: closed(value) for key, value in schema.items()} | ({"additionalProperties": False} if "properties" in schema else {})


def validate(document, operation, response):
    """Returns the body, if it is JSON."""
    declared = operation["responses"].get(str(response.status_code.value), operation["responses"]["default"])["content"]
    media_type = response.headers["Content-Type"].partition(";")[0]
    assert media_type in declared, f"{operation['operationId']}: {response.status_code} is {media_type}: {response.content[:200]}"
    if media_type != "application/json":
        return None
    body = json.loads(response.content)
    schema = closed(declared[media_type]["schema"] | {"components": document["components"]})
    OAS30Validator(schema, format_checker=OAS30Validator.FORMAT_CHECKER).validate(body)
    return body


def main(url, folder, calls=None):
    document = httpx.get(f"{url}/v1/openapi.json", trust_env=False).json()
    if calls is None:
        OpenAPIV30SpecValidator(document).validate()
        generate(document, Path(folder))
        return
    sys.path.insert(0, folder)
    client = importlib.import_module(PACKAGE).Client(url, timeout=httpx.Timeout(90), httpx_args={"trust_env": False})
    operations = {each["operationId"]: each for methods in document["paths"].values() for each in methods.values()}
    for name, arguments in json.loads(calls):
        module = re.sub("(?=[A-Z])", "_", name).lower()
        response = importlib.import_module(f"{PACKAGE}.api.default.{module}").sync_detailed(client=client, **arguments)
        body = validate(document, operations[name], response)
        print(json.dumps({"status": response.status_code.value, "parsed": type(response.parsed).__name__, "body": body}))


if __name__ == "__main__":
    main(*sys.argv[1:])
