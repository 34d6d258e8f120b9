// Numbers, times and bytes as text for people.

export const UNKNOWN = "–";

export const count = (number) => (number == null ? UNKNOWN : BigInt(number).toLocaleString("en-US"));

export const plural = (number, noun) => `${count(number)} ${noun}${Number(number) === 1 ? "" : "s"}`;

export function size(bytes) {
  if (bytes == null) return UNKNOWN;
  if (bytes < 1024) return `${bytes} B`;
  const power = Math.floor(Math.log2(bytes) / 10);
  return `${(bytes / 1024 ** power).toFixed(1)} ${"KMGTPE"[power - 1]}iB`;
}

// In UTC. A timestamp that is no date stays a number.
export function time(milliseconds) {
  const date = new Date(Number(milliseconds));
  return milliseconds < 0 || isNaN(date) ? milliseconds : date.toISOString().replace("T", " ").slice(0, -1);
}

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
