"""Kafka's messages as dictionaries, read and written by the texts of proto/kafka, for tests that need any API in any version.

The texts are compared with Kafka's own by tests/schema_crosscheck. Tagged fields are passed over and never written.

    APIS["Metadata"].ask(connection, topics=[{"name": "orders"}])["brokers"]
"""

import re
import struct

import wire
from process import ROOT

FOLDER = ROOT / "proto" / "kafka"
FORMS = {"bool": "?", "i8": "b", "i16": "h", "error": "h", "u16": "H", "i32": "i", "u32": "I", "i64": "q", "f64": "d", "uuid": "16s"}
EMPTY = {"string": "", "bytes": b"", "records": b"", "uuid": bytes(16)}
ERRORS = {name: int(code) for code, name in re.findall(r"(?m)^(-?\d+) (\w+)", (FOLDER / "errors.list").read_text())}


def versions(word, text, otherwise=range(0)):
    """The range that stands behind `word`, such as 3..7 or ..12."""
    found = re.search(rf" {word} (\d*)\.\.(\d*)", text)
    return range(int(found[1] or 0), int(found[2] or 32767) + 1) if found else otherwise


class Field:
    def __init__(self, line):
        self.name, kind, *words = line.split()
        self.type, self.is_array, self.may_be_null = kind.strip("[]?"), kind.startswith("[]"), kind.endswith("?")
        self.versions = range(0) if "tag" in words else versions("v", line, range(32768))
        self.null_versions = versions("null", line)
        self.echoes = [word.partition("=")[2] or self.name for word in words if word.startswith("echo")]
        self.default = [] if self.is_array else EMPTY.get(self.type, 0)
        if "=" in words:
            text = words[words.index("=") + 1]
            self.default = None if text == "null" else True if text == "true" else int(text)
        self.fields = []


class Codec:
    """Reads and writes one version of an API. `shape` is a Field with fields: a request, a response or a part of one."""

    def __init__(self, api, version):
        self.version, self.flexible = version, version in api.flexible
        self.no_tags = b"\0" if self.flexible else b""

    def read(self, shape, reader):
        out = {}
        for field in shape.fields:
            if self.version not in field.versions:
                continue
            if field.is_array:
                count = self._read_length(reader, "i")
                out[field.name] = None if count < 0 else [self._read_one(field, reader) for _ in range(count)]
            else:
                is_null = field.fields and field.may_be_null and reader.take("b") < 0
                out[field.name] = None if is_null else self._read_one(field, reader)
        if self.flexible:
            reader.tags()
        return out

    def _read_length(self, reader, form):
        return reader.uvarint() - 1 if self.flexible else reader.take(form)

    def _read_one(self, field, reader):
        if field.fields:
            return self.read(field, reader)
        if field.type in FORMS:
            return reader.take(FORMS[field.type])
        size = self._read_length(reader, "h" if field.type == "string" else "i")
        if size < 0:
            return None
        return reader.bytes(size).decode() if field.type == "string" else reader.bytes(size)

    def write(self, shape, values):
        """What `values` leaves out has its default."""
        unknown = set(values) - {field.name for field in shape.fields}
        assert not unknown, f"{shape.name} has no {unknown}"
        out = []
        for field in shape.fields:
            if self.version not in field.versions:
                continue
            value = values.get(field.name, field.default)
            if field.is_array:
                out += [self._length(value, "i"), *(self._write_one(field, each) for each in value or [])]
            elif field.fields and field.may_be_null:
                out.append(b"\xff" if value is None else b"\x01" + self.write(field, value))
            else:
                out.append(self._write_one(field, value))
        return b"".join(out) + self.no_tags

    def _length(self, value, form):
        length = -1 if value is None else len(value)
        return wire.uvarint(length + 1) if self.flexible else struct.pack(">" + form, length)

    def _write_one(self, field, value):
        if field.fields:
            return self.write(field, value)
        if field.type in FORMS:
            return struct.pack(">" + FORMS[field.type], value)
        content = value.encode() if isinstance(value, str) else value
        return self._length(content, "h" if field.type == "string" else "i") + (content or b"")


class Api:
    def __init__(self, text):
        head, request, response = re.split(r"(?m)^(?:request|response) *$", text)
        _, key, self.name = head.split()[:3]
        self.key = int(key)
        self.served = versions("serve", head)
        self.advertised, self.flexible = versions("advertise", head), versions("flexible", head)
        self.request, self.response = self._shape(request), self._shape(response)

    def _shape(self, text):
        parents = [Field(f"{self.name} Message")]
        structs = {}  # the fields of each, which are written down only where it is first used
        for line in filter(str.strip, text.splitlines()):
            depth = (len(line) - len(line.lstrip())) // 2
            parents[depth:] = [Field(line)]
            parents[depth].fields = structs.setdefault(parents[depth].type, [])
            parents[depth - 1].fields.append(parents[depth])
        return parents[0]

    def ask(self, connection, version=None, **request):
        """The response, in the highest advertised version unless one is named. Not for ApiVersions, whose header is another."""
        codec = Codec(self, self.advertised[-1] if version is None else version)
        return codec.read(self.response, connection.request(self.key, codec.version, codec.write(self.request, request), codec.flexible))


def empty_success(shape, request):
    """The response of a handler that does nothing: it names what the request names, without an error and without a fact."""
    out = {}
    for field in shape.fields:
        for source, _, inner in (echo.partition(":") for echo in field.echoes):
            asked = request.get(source)
            if asked is not None and field.fields:
                out.setdefault(field.name, []).extend({inner: each} if inner else empty_success(field, each) for each in asked)
            elif asked is not None:
                out[field.name] = asked
    return out


def advertised():
    texts = [re.sub(r"#.*", "", path.read_text()).strip() for path in FOLDER.glob("*.kmsg")]
    apis = [Api(text) for text in texts if text.startswith("api ")]
    return {api.name: api for api in sorted(apis, key=lambda api: api.key) if api.advertised}


APIS = advertised()
