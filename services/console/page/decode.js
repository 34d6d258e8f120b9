// Binary keys and values as text, without a schema. A decoder takes the bytes, and throws if they do not fit.
// Sources: Kafka's serializers; Protobuf's "Encoding"; Confluent's "Wire format".

const DEPTH_MAX = 32;

// Of an excerpt (services/console/excerpt.h).
export const bytesOf = ({ hex, text }) =>
  hex ? Uint8Array.from(hex.match(/../g), (digits) => parseInt(digits, 16)) : new TextEncoder().encode(text);

export const hexOf = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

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
    return text.includes("\ufffd") ? `0x${hexOf(bytes)}` : JSON.stringify(text);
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

export const DECODERS = {
  Integer: number({ 2: "getInt16", 4: "getInt32", 8: "getBigInt64" }),
  Float: number({ 4: "getFloat32", 8: "getFloat64" }),
  Protobuf: protobuf,
};

export const TOO_LARGE = { error: "The data is too large to decode in the console." };

// Returns { text } or { error }; neither without a format or for null.
export function decode(format, excerpt) {
  if (!excerpt || !Object.hasOwn(DECODERS, format)) return {};
  if (excerpt.shown < excerpt.size) return TOO_LARGE;
  try {
    return { text: DECODERS[format](bytesOf(excerpt)) };
  } catch ({ message }) {
    return { error: `Cannot decode as ${format}: ${message}.` };
  }
}
