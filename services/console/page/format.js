// Numbers, times and bytes as text for people.

export const UNKNOWN = "–";

export const TYPE_TITLES = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON" };

export const count = (number) => (number == null ? UNKNOWN : BigInt(number).toLocaleString("en-US"));

export const plural = (number, noun) => `${count(number)} ${noun}${Number(number) === 1 ? "" : "s"}`;

export function size(bytes) {
  if (bytes == null) return UNKNOWN;
  if (bytes < 1024) return `${bytes} B`;
  const power = Math.floor(Math.log2(bytes) / 10);
  return `${(bytes / 1024 ** power).toFixed(1)} ${"KMGTPE"[power - 1]}iB`;
}

export const rounded = (number) => number.toLocaleString("en-US", { notation: "compact", maximumSignificantDigits: 3 });

const TIME_UNITS = Object.entries({ d: 86400000, h: 3600000, min: 60000, s: 1000 });

export function duration(milliseconds) {
  const [unit, length] = TIME_UNITS.find(([, each]) => milliseconds >= each) ?? ["ms", 1];
  return `${(milliseconds / length).toLocaleString("en-US", { maximumSignificantDigits: 3 })} ${unit}`;
}

const CONFIG_TIME_UNITS = { ms: 1, seconds: 1000, minutes: 60000, hours: 3600000 };

// A config's value in the unit that its name tells; null if it has none.
export function inUnits(name, value) {
  if (value === "9223372036854775807" || (value === "-1" && name.includes("retention"))) return "no limit";
  if (!/^\d{1,19}$/.test(value)) return null;
  const length = CONFIG_TIME_UNITS[name.split(".").at(-1)];
  if (length) return duration(value * length);
  if (/throttled\.rate$|bytes\.per\.second$/.test(name)) return `${size(value)}/s`;
  return /\bbytes\b/.test(name) ? size(value) : null;
}

// The first names of `total`.
export function someOf(names, total) {
  const more = total - names.length;
  return (names.join(", ") || "none") + (more > 0 ? ` and ${count(more)} more` : "");
}

// The time zone in which times are shown: "UTC", or "local" for the browser's.
export let zone = "UTC";
export const setZone = (chosen) => (zone = chosen);

// A timestamp that is no date stays a number.
export function time(milliseconds) {
  const date = new Date(Number(milliseconds));
  if (zone === "local") date.setTime(date - date.getTimezoneOffset() * 60000);
  return milliseconds < 0 || isNaN(date) ? milliseconds : date.toISOString().replace("T", " ").slice(0, -1);
}

export const toTheSecond = (milliseconds) => time(milliseconds).replace(/\.\d+$/, "");

export const spaced = (hex) => hex.replace(/..(?=.)/g, "$& ");

export function hexDump(hex) {
  const letter = (digits) => (digits >= "20" && digits < "7f" ? String.fromCharCode(parseInt(digits, 16)) : ".");
  const line = (part, index) =>
    `${(index * 16).toString(16).padStart(6, "0")}  ${spaced(part).padEnd(47)}  ${part.replace(/../g, letter)}`;
  return hex
    .match(/.{1,32}/g)
    .map(line)
    .join("\n");
}

// Indents a JSON object or array; null for other text. Only blanks change: JSON.stringify would round long numbers.
export function indented(text) {
  try {
    if (typeof JSON.parse(text) !== "object") return null;
  } catch {
    return null;
  }
  let depth = 0;
  const newLine = (step) => "\n" + "  ".repeat(Math.min((depth += step), 16));
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return token + newLine(1);
    if (token === "}" || token === "]") return newLine(-1) + token;
    if (token === ",") return token + newLine(0);
    return token === ":" ? ": " : token.trim();
  });
}

const CONTEXT_LINES = 3;

// The lines of a comparison, with each run of unchanged ones that are far from a change in an array of its own.
export function folded(lines) {
  const parts = [];
  lines.forEach((line, index) => {
    const near = lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1);
    if (near.some((each) => each.added !== undefined)) parts.push(line);
    else if (Array.isArray(parts.at(-1))) parts.at(-1).push(line);
    else parts.push([line]);
  });
  return parts.map((part) => (part.length === 1 ? part[0] : part));
}
