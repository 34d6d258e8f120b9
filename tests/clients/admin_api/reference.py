"""Makes the routes and reports of docs/reference/admin-api.md from the OpenAPI document that a broker serves."""

PAGE_MARKER = "<!-- The rest of this page is generated: REWRITE=1 tests/clients/admin_api/test_openapi.py -->\n"
RIGHTS = {"none": "Needs no authentication.", "login": "Needs authentication, but no permission."}


def report_of(schema):
    """The name of the report that a schema refers to, or None."""
    reference = schema.get("allOf", [schema])[0].get("$ref")
    return reference and reference.rpartition("/")[2]


def type_of(schema):
    if name := report_of(schema):
        text = f"[{name}](#{name.lower()})"
    elif schema["type"] == "array":
        text = f"array of {type_of(schema['items'])}"
    else:
        text = schema["type"]
    return text + " or null" * schema.get("nullable", False)


def table(head, rows):
    lines = [head, ["---"] * len(head), *rows]
    return "".join(f"|{'|'.join(cell if cell == '---' else f' {cell} ' for cell in line)}|\n" for line in lines)


def response_of(operation):
    ((media_type, content),) = operation["responses"]["200"]["content"].items()
    if not report_of(content["schema"]):
        return f"Returns `{media_type}`."
    has_text = any(each["name"] == "format" for each in operation["parameters"])
    negative = "".join(f", with status {status} if the answer is no" for status in operation["responses"].keys() - {"200", "default"})
    return f"Returns {'text or ' * has_text}{type_of(content['schema'])}{negative}."


def route(method, path, operation):
    right = RIGHTS.get(operation["x-right"], f"Needs `{operation['x-right']}`.")
    errors = operation["responses"]["default"]["description"]
    facts = [right, response_of(operation), *([errors] if errors[0].isdigit() else [])]
    rows = [(f"`{each['name']}`", each["in"] + ", required" * (each["required"] and each["in"] == "query"), type_of(each["schema"]),
             each["description"]) for each in operation["parameters"] if each["name"] not in {"format", "broker"}]
    if "requestBody" in operation:
        rows.append(("", "body", "string", operation["requestBody"]["description"]))
    parameters = "\n" + table(("parameter", "in", "type", "meaning"), rows) if rows else ""
    return f"\n### `{method.upper()} {path}`\n\n{operation['description']}\n{' '.join(facts)}\n{parameters}"


def named(member, reports):
    """The document repeats a report where it may be null; this makes it a reference again."""
    names = [name for name, schema in reports.items() if schema["properties"] == member.get("properties")]
    return member | {"$ref": names[0]} if names else member


def report(name, reports):
    rows = [(f"`{member}`", type_of(named(each, reports)), each["description"]) for member, each in reports[name]["properties"].items()]
    return f"\n### {name}\n\n{table(('member', 'type', 'meaning'), rows)}"


def purpose_of(internal_operation):
    text = internal_operation["description"].removeprefix("Internal: ")
    return text[0].upper() + text[1:]


def generated_part(document):
    operations = [(method, path, operation) for path, methods in document["paths"].items() for method, operation in methods.items()]
    reports = document["components"]["schemas"]
    internal = [each for each in operations if each[2]["description"].startswith("Internal: ")]
    rows = [(f"`{method.upper()} {path}`", f"`{operation['x-right']}`", purpose_of(operation)) for method, path, operation in internal]
    return "".join([
        PAGE_MARKER, "\n## Routes\n\n`{broker}` is a broker's id.\n", *(route(*each) for each in operations if each not in internal),
        "\n## Internal routes\n\nOnly the `kronika` command uses these. Their bodies are specific to the release.\n\n",
        table(("route", "needs", "purpose"), rows),
        "\n## Reports\n", *(report(name, reports) for name in reports)])
