// What people type into dialogs: headers, and configs with units.

// Lines NAME=VALUE or NAME: VALUE; blanks around either part are dropped. Returns { pairs } or { error }.
export function parseHeaders(text) {
  const pairs = [];
  for (const line of text.split("\n").filter((each) => each.trim())) {
    // A name may contain a colon, and a value an equals sign.
    const parts = line.match(/^([^=:]+): +(.*)/s) ?? line.match(/^([^=]+)=(.*)/s) ?? line.match(/^([^=:]+):(.*)/s);
    if (!parts) return { error: `The header '${line}' needs a name and a value: write name=value or name: value.` };
    pairs.push(parts.slice(1).map((part) => part.trim()));
  }
  return { pairs };
}

const MILLISECONDS = { ms: 1, s: 1000, m: 60000, h: 3600000, d: 86400000 };

// "7d" or "1.5GiB" as the number that the config or quota takes. Other text stays, for the broker to judge.
export function expandUnits(name, text) {
  let number;
  if (name.endsWith(".ms") && /^(\d+(ms|[smhd]))+$/.test(text)) {
    number = [...text.matchAll(/(\d+)(\D+)/g)].reduce((sum, [, digits, unit]) => sum + digits * MILLISECONDS[unit], 0);
  } else if (name.includes("byte")) {
    const [, digits, prefix = " ", binary] = text.match(/^([\d.]+)(?:([kKMGT])(i)?)?B$/) ?? [];
    number = Math.round(digits * (binary ? 1024 : 1000) ** " KMGT".indexOf(prefix.toUpperCase()));
  }
  return Number.isSafeInteger(number) ? String(number) : text;
}

// Whether changing a topic config can delete records that the old value keeps. In doubt it can.
export function canRemoveRecords(name, from, to) {
  if (!/retention|cleanup|compaction/.test(name) || from === to) return false;
  const limit = (text) => (text === "-1" ? Infinity : /^\d+$/.test(text) ? BigInt(text) : NaN);
  return !(limit(to) >= limit(from));
}
