// Binary keys and values as text. A decoder takes the bytes and a schema, and throws if they do not fit.
// Sources: Kafka's serializers; Protobuf's "Encoding"; Avro's "Binary Encoding"; Confluent's "Wire format".
import { indented } from "./format.js";

const DEPTH_MAX = 32;
// An Avro array can announce any number of items that take no bytes.
const VALUES_MAX = 100000;

// Of an excerpt (cmd/services/console/excerpt.h).
export const bytesOf = ({ hex, text }) =>
  hex ? Uint8Array.from(hex.match(/../g), (digits) => parseInt(digits, 16)) : new TextEncoder().encode(text);

const hexOf = (bytes) => "0x" + Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
const utf8 = (bytes) => new TextDecoder("utf-8", { fatal: true }).decode(bytes);

class Reader {
  constructor(bytes) {
    this.rest = bytes;
  }
  take(count) {
    if (!(count >= 0 && count <= this.rest.length)) throw Error("the data ends too early");
    const taken = this.rest.subarray(0, Number(count));
    this.rest = this.rest.subarray(taken.length);
    return taken;
  }
  view(count) {
    return new DataView(this.take(count).slice().buffer);
  }
  varint() {
    for (let value = 0n, shift = 0n; shift < 70n; shift += 7n) {
      const [byte] = this.take(1);
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return value;
    }
    throw Error("a number is too long");
  }
  zigzag() {
    const value = this.varint();
    return (value >> 1n) ^ -(value & 1n);
  }
  schemaId() {
    if (this.take(1)[0] !== 0) throw Error("the data does not begin with a schema id");
    return `Schema id ${this.view(4).getInt32(0)}\n`;
  }
}

const number = (getters) => (bytes) => {
  if (!getters[bytes.length]) throw Error(`expected ${Object.keys(getters).join(" or ")} bytes`);
  return String(new Reader(bytes).view(bytes.length)[getters[bytes.length]](0));
};

// Without a schema, text, a message and bytes can only be told apart by trying them in turn.
function protobufBytes(bytes, depth) {
  const text = new TextDecoder().decode(bytes);
  if (!/[\p{Cc}\ufffd]/u.test(text)) return JSON.stringify(text);
  try {
    return `{\n${protobufFields(new Reader(bytes), depth + 1)}${"  ".repeat(depth)}}`;
  } catch {
    return text.includes("\ufffd") ? hexOf(bytes) : JSON.stringify(text);
  }
}

function protobufFields(reader, depth) {
  if (depth > DEPTH_MAX) throw Error("the data is nested too deeply");
  const fixed = (view, integer, float) => `${view[integer](0, true)} (or ${view[float](0, true)})`;
  const wireTypes = {
    0: () => BigInt.asIntN(64, reader.varint()),
    1: () => fixed(reader.view(8), "getBigInt64", "getFloat64"),
    2: () => protobufBytes(reader.take(reader.varint()), depth),
    5: () => fixed(reader.view(4), "getInt32", "getFloat32"),
  };
  let lines = "";
  while (reader.rest.length > 0) {
    const tag = reader.varint();
    if (tag < 8n || !wireTypes[tag & 7n]) throw Error("a field has an invalid tag");
    lines += `${"  ".repeat(depth)}${tag >> 3n}: ${wireTypes[tag & 7n]()}\n`;
  }
  return lines;
}

function protobuf(bytes) {
  const reader = new Reader(bytes);
  if (bytes[0] !== 0) return protobufFields(reader, 0);
  const id = reader.schemaId();
  for (let indexes = reader.zigzag(); indexes > 0; indexes--) reader.zigzag();
  return id + protobufFields(reader, 0);
}

// Each returns JSON text, since a JavaScript number would round a long.
const AVRO_TYPES = {
  __proto__: null,
  null: () => "null",
  boolean: (reader) => String(reader.take(1)[0] !== 0),
  int: (reader) => String(reader.zigzag()),
  long: (reader) => String(reader.zigzag()),
  float: (reader) => String(reader.view(4).getFloat32(0, true)),
  double: (reader) => String(reader.view(8).getFloat64(0, true)),
  string: (reader) => JSON.stringify(utf8(reader.take(reader.zigzag()))),
  bytes: (reader) => `"${hexOf(reader.take(reader.zigzag()))}"`,
  fixed: (reader, { size }) => `"${hexOf(reader.take(size))}"`,
  enum: (reader, { symbols }) => JSON.stringify(avroChoice(reader, symbols)),
  union: (reader, { branches }, read) => read(avroChoice(reader, branches)),
  record: (_, { fields }, read) => `{${fields.map(({ name, type }) => `"${name}":${read(type)}`)}}`,
  array: (reader, { items }, read) => `[${avroBlocks(reader, () => read(items))}]`,
  map: (reader, { values }, read) => `{${avroBlocks(reader, () => `${read({ type: "string" })}:${read(values)}`)}}`,
};

function avroChoice(reader, choices) {
  const choice = choices[reader.zigzag()];
  if (!choice) throw Error("the schema has no such enum symbol or union branch");
  return choice;
}

function avroBlocks(reader, readItem) {
  const items = [];
  for (let count; (count = Number(reader.zigzag())) !== 0; ) {
    if (count < 0) reader.zigzag(); // the block's size
    for (let left = Math.abs(count); left > 0; left--) items.push(readItem());
  }
  return items;
}

// Makes each type an object, and replaces names with the types that they refer to.
function resolveAvro(schema, named = new Map(), outer = "") {
  if (Array.isArray(schema)) return { type: "union", branches: schema.map((each) => resolveAvro(each, named, outer)) };
  const type = schema?.type ?? schema;
  if (!AVRO_TYPES[type]) {
    const known = named.get(`${outer}.${type}`) ?? named.get(type) ?? named.get(`.${type}`);
    if (!known) throw Error(`the schema does not define the type ${JSON.stringify(type)}`);
    return known;
  }
  if (type === schema) return { type };
  const [, space = schema.namespace ?? outer, name] = schema.name?.match(/^(?:(.*)\.)?(.*)/) ?? [];
  if (name) named.set(`${space}.${name}`, schema);
  for (const field of schema.fields ?? []) field.type = resolveAvro(field.type, named, space);
  for (const part of ["items", "values"]) schema[part] &&= resolveAvro(schema[part], named, space);
  return schema;
}

const avro = (withId) => (bytes, schema) => {
  const reader = new Reader(bytes);
  const id = withId ? reader.schemaId() : "";
  if (!schema.trim()) return `${id}Paste the schema that the record was written with.`;
  let values = 0;
  const read = (depth) => (type) => {
    if (depth > 4 * DEPTH_MAX || ++values > VALUES_MAX) throw Error("the data has too many values or levels");
    return AVRO_TYPES[type.type](reader, type, read(depth + 1));
  };
  const json = read(0)(resolveAvro(JSON.parse(schema)));
  if (reader.rest.length > 0) throw Error("the data is longer than the schema describes");
  return id + (indented(json) ?? json);
};

export const DECODERS = {
  Integer: number({ 2: "getInt16", 4: "getInt32", 8: "getBigInt64" }),
  Float: number({ 4: "getFloat32", 8: "getFloat64" }),
  Protobuf: protobuf,
  Avro: avro(false),
  "Avro with schema id": avro(true),
};

// Returns { text } or { error }; neither without a format or for null.
export function decode(format, excerpt, schema = "") {
  if (!excerpt || !Object.hasOwn(DECODERS, format)) return {};
  if (excerpt.shown < excerpt.size) return { error: "The data is too large to decode in the console." };
  try {
    return { text: DECODERS[format](bytesOf(excerpt), schema) };
  } catch ({ message }) {
    return { error: `Cannot decode as ${format}: ${message}.` };
  }
}
