"""Generates .proto files with maps, oneofs, nested messages and options in any order, and writes a record of each message type with
Confluent's serializer.

    protobuf_files.py REGISTRY FOLDER SEED COUNT

prints one JSON line for each file: its subject, query, source and id, and its records. A record has its bytes, its type and value,
the value that Confluent's deserializer returns, and the type that its indexes name in the descriptor that the registry serves.
"""

import base64
import itertools
import json
import random
import subprocess
import sys
from pathlib import Path

from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory
from google.protobuf.descriptor import FieldDescriptor as Field

URL, FOLDER, RANDOM = sys.argv[1], Path(sys.argv[2]), random.Random(int(sys.argv[3]))
HEAD = """import "google/protobuf/descriptor.proto";
message Note { optional string text = 1; repeated int32 marks = 2; }
extend google.protobuf.FieldOptions { repeated Note note = 50000; repeated double weight = 50001; }
extend google.protobuf.MessageOptions { repeated int32 level = 50000; }"""
FIELD_OPTIONS = ["deprecated = true", "(weight) = 1e-3", '(note) = { marks: [2, 1] text: "a" }']


def shuffled(items):
    return RANDOM.sample(items, len(items))


class Generator:
    def __init__(self, proto3):
        self.proto3, self.serials, self.types = proto3, itertools.count(), ["Note"]

    def field(self, label, number, type_name=None):
        options = RANDOM.sample(FIELD_OPTIONS, RANDOM.choice([0, 0, 1, 3]))
        # Few types, so that a record often fits its neighbour too.
        type_name = type_name or RANDOM.choice(["string", "string", "sint64", RANDOM.choice(self.types)])
        tail = f" [{', '.join(options)}]" if options else ""
        return f"{label} {type_name} f_{next(self.serials)} = {number}{tail};"

    def member(self, scope, depth, numbers):
        kind = RANDOM.choice(["field", "map", "map", "oneof", "enum"] + ["message"] * 3 * (depth < 3))
        if kind == "field":
            return self.field(RANDOM.choice(["optional", "repeated", "" if self.proto3 else "optional"]), numbers.pop())
        if kind == "map":
            return self.field("", numbers.pop(), f"map<string, {RANDOM.choice(['string', *self.types])}>")
        if kind == "oneof":
            return f"oneof o_{next(self.serials)} {{ {self.field('', numbers.pop())} {self.field('', numbers.pop())} }}"
        if kind == "enum":
            serial = next(self.serials)
            return f"enum E{serial} {{ ZERO_{serial} = 0; BELOW_{serial} = -1; }}"
        return self.message(scope, depth + 1)

    def message(self, scope="", depth=1):
        name = f"M{next(self.serials)}"
        self.types.append(scope + name)
        numbers = shuffled(list(range(2, 14)))
        members = [self.member(f"{scope}{name}.", depth, numbers) for _ in range(RANDOM.randint(0, 5))]
        members += [self.field("optional", 1, "string"), *RANDOM.sample(["option deprecated = true;", "option (level) = 0x10;"], depth % 3)]
        return f"message {name} {{\n" + "\n".join(shuffled(members)) + "\n}"

    def file(self, package):
        declarations = [HEAD, *(self.message() for _ in range(RANDOM.randint(1, 3)))]
        return f'syntax = "proto{3 if self.proto3 else 2}"; package {package};\n' + "\n".join(shuffled(declarations))


def is_entry(descriptor):
    return descriptor is not None and descriptor.GetOptions().map_entry


def value_of(field, depth):
    if is_entry(field.message_type):
        return {"key": value_of(field.message_type.fields[1], depth)}
    if field.message_type:
        single = values_of(field.message_type, depth - 1)
    else:
        single = RANDOM.choice(["a", "é"] if field.type == Field.TYPE_STRING else [-1, 300])
    return [single] if field.is_repeated else single


def values_of(descriptor, depth):
    fields = [field for field in shuffled(list(descriptor.fields)) if depth > 0 and RANDOM.random() < 0.6]
    chosen = {(field.containing_oneof or field).name: field for field in fields}
    return {field.name: value_of(field, depth) for field in chosen.values()}


def types_in(descriptors):
    for descriptor in descriptors:
        if not is_entry(descriptor):
            yield descriptor
            yield from types_in(descriptor.nested_types)


def compiled(source, package):
    (FOLDER / f"{package}.proto").write_text(source)
    subprocess.run(["protoc", "-I", FOLDER, "-I", "/usr/include", "--include_imports", f"-o{FOLDER}/set", f"{package}.proto"], check=True)
    classes = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString((FOLDER / "set").read_bytes()).file)
    return classes[f"{package}.Note"].DESCRIPTOR.file


def type_in_served_descriptor(registry, data):
    served = registry.get_schema(int.from_bytes(data[1:5], "big"), fmt="serialized").schema_str
    file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(served))
    name, messages = file.package, file.message_type
    for index in data[6:6 + data[5] // 2] or [0]:
        name, messages = f"{name}.{messages[index // 2].name}", messages[index // 2].nested_type
    return name


def as_json(message):
    return json_format.MessageToDict(message, preserving_proto_field_name=True)


def exchange(registry, descriptor, topic, conf):
    cls, context = message_factory.GetMessageClass(descriptor), SerializationContext(topic, MessageField.VALUE)
    message = json_format.ParseDict(values_of(descriptor, 2), cls())
    data = ProtobufSerializer(cls, registry, conf)(message, context)
    return {"hex": data.hex(), "type": descriptor.full_name, "value": as_json(message),
            "deserialized": as_json(ProtobufDeserializer(cls, None, registry)(data, context)),
            "type_in_descriptor": type_in_served_descriptor(registry, data)}


def main():
    for number in range(int(sys.argv[4])):
        package, registry = f"generated{number}", SchemaRegistryClient({"url": URL})
        source = Generator(proto3=RANDOM.random() < 0.7).file(package)
        registers, normalizes = RANDOM.choice([(True, False), (True, True), (False, False)])
        if not registers:
            SchemaRegistryClient({"url": URL}).register_schema(f"{package}-value", Schema(source, "PROTOBUF"))
        conf = {"auto.register.schemas": registers, "normalize.schemas": normalizes}
        records = [exchange(registry, each, package, conf) for each in types_in(compiled(source, package).message_types_by_name.values())]
        print(json.dumps({"subject": f"{package}-value", "query": f"?normalize={json.dumps(normalizes)}", "source": source,
                          "id": int(records[0]["hex"][2:10], 16), "records": records}))


main()
