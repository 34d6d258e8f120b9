// Records (services/console/excerpt.h) as text for the clipboard and for files.
import { bytesOf, decode } from "./decode.js";

export const base64 = (excerpt) =>
  excerpt && btoa(Array.from(bytesOf(excerpt), (byte) => String.fromCharCode(byte)).join(""));

export const isComplete = (record) =>
  record.headers.length === record.header_count &&
  [record, ...record.headers].flatMap(({ key, value }) => [key, value]).every((part) => part?.shown === part?.size);

const field = (name, part) => (part?.hex ? { [`${name}_base64`]: base64(part) } : { [name]: part?.text ?? null });
const pair = ({ key, value }) => ({ ...field("key", key), ...field("value", value) });
const members = (object) => JSON.stringify(object).slice(1, -1);

// A line for `kronika topic produce --input-format json`.
export const toJson = (record) =>
  JSON.stringify({ partition: record.partition, ...pair(record), headers: record.headers.map(pair) });

export const decodedJson = (part) => (part?.schema?.cut ? undefined : part?.schema?.json);

// As `kronika topic consume --format json` prints it; with `decoded`, as with --decode and --decode-keys.
// Numbers and decoded JSON are inserted as text, since JavaScript would round them.
export function jsonLine(record, decoded) {
  function part(name) {
    const json = decoded && decodedJson(record[name]);
    if (!json) return members(field(name, record[name]));
    const [kind, id] = record[name].schema.id.split(" ");
    const named = kind === "id" ? { [`${name}_schema_id`]: Number(id) } : { [`${name}_schema_guid`]: id };
    return `"${name}":${json},${members({ ...named, [`${name}_message`]: record[name].schema.message || undefined })}`;
  }
  const place = ["partition", "offset", "timestamp"].map((name) => `"${name}":${record[name]}`);
  return `{${[...place, part("key"), part("value"), members({ headers: record.headers.map(pair) })].join(",")}}\n`;
}

const FORMULA = /^(\s*[=+\-@＝＋－＠]|[\t\r\n])/;
const NEGATIVE_NUMBER = /^-\d+(\.\d+)?([eE][+-]?\d+)?$/;
// A spreadsheet that splits at semicolons disregards these quotes, and so begins a cell after each semicolon and line break.
const BEFORE_INNER_FORMULA = /[;\r\n](?=[ \t"]*[=+\-@＝＋－＠])(?![ \t]*-\d+(\.\d+)?([eE][+-]?\d+)?,?([;\r\n]|$))/g;

// A spreadsheet would run a cell that begins like a formula, so such text gets an apostrophe before it. Source: RFC 4180.
export function csvLine(cells) {
  function quoted(text) {
    const mark = FORMULA.test(text) && !NEGATIVE_NUMBER.test(text) ? "'" : "";
    return `"${mark}${text.replace(BEFORE_INNER_FORMULA, "$&'").replaceAll('"', '""')}"`;
  }
  return cells.map((cell) => (cell == null ? "" : quoted(String(cell)))).join(",") + "\r\n";
}

export const csvHeading = (columns) => csvLine(["timestamp", "partition", "offset", "key", ...columns, "value"]);

export function csvRecord({ timestamp, partition, offset, key, cells, value }, keyFormat) {
  const text = (part) => decodedJson(part) ?? part?.text ?? (part && `0x${part.hex}`);
  const date = new Date(Number(timestamp));
  const time = timestamp < 0 || isNaN(date) ? timestamp : date.toISOString();
  return csvLine([time, partition, offset, decode(keyFormat, key).text ?? text(key), ...cells, text(value)]);
}
