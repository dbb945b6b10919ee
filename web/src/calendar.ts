/* calendar.ts: writes and parses times in an IANA time zone. Times are in ms since 1970. */
const DAY = 86400000;
const UNITS = { ms: 1, s: 1000, m: 60000, h: 3600000, d: DAY, w: 7 * DAY, y: 365 * DAY };
const DATE_TIME =
  /^(\d{4}-\d\d-\d\d)(?:[T ]+(\d\d?):(\d\d)(?::(\d\d)(\.\d+)?)?)? *(Z|UTC|(?:UTC)?[-−+](?:[01]\d|2[0-3])(?::?[0-5]\d){0,2})?$/i;
const formats = new Map<string, Intl.DateTimeFormat>();

/** "UTC+05:30" -> 19800000 */
function parseOffset(text: string): number {
  const [, sign, hours = 0, minutes = 0, seconds = 0] = /([-−+])(\d\d):?(\d\d)?:?(\d\d)?$/.exec(text) ?? [];
  return (sign && sign !== "+" ? -1000 : 1000) * (3600 * +hours + 60 * +minutes + +seconds);
}

/** How far the zone's clocks are ahead of UTC. Throws a RangeError for an unknown zone. */
export function offsetAt(ms: number, timeZone: string): number {
  if (timeZone === "UTC") return 0;
  if (!formats.has(timeZone)) formats.set(timeZone, new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" }));
  return parseOffset(formats.get(timeZone)!.format(ms));
}

/** "UTC" or "UTC+02:00" */
export function offsetLabel(offset: number): string {
  const size = new Date(Math.abs(offset)).toISOString().slice(11, 19).replace(/:00$/, "");
  return offset === 0 ? "UTC" : `UTC${offset < 0 ? "−" : "+"}${size}`;
}

/** "2016-02-01 12:00", with seconds and milliseconds unless they are 0. */
export function wallLabel(wall: number): string {
  return new Date(wall).toISOString().replace(/((:00)?\.000)?Z$/, "").replace("T", " ");
}

/** "2016-02-01 12:00 UTC+01:00". The offset distinguishes the hour that occurs twice in autumn. */
export function formatIn(ms: number, zone: string): string {
  if (!(Math.abs(ms) < 8e15)) return "unknown";
  const offset = offsetAt(ms, zone);
  return `${wallLabel(ms + offset)} ${offsetLabel(offset)}`;
}

/** When the zone's clocks show `wall`. A repeated time is the first one, and a skipped time moves forward. */
export function fromWall(wall: number, zone: string): number {
  const candidates = [wall - offsetAt(wall - DAY, zone), wall - offsetAt(wall + DAY, zone)];
  return candidates.find((ms) => ms + offsetAt(ms, zone) === wall) ?? candidates[0]!;
}

/** "90s", "1.5h" or "1d12h" in ms; NaN if invalid. */
export function parseSpan(text: string): number {
  let span = 0;
  const rest = text.replace(/ *(\d+(?:\.\d+)?) *(ms|[smhdwy]) */gy, (_, count: string, unit: keyof typeof UNITS) => {
    span += +count * UNITS[unit];
    return "";
  });
  return text && !rest ? Math.round(span) : NaN;
}

/** Accepts the output of formatIn, ISO 8601, ms since 1970, `now` and `now-2d`. NaN if invalid. */
export function parseIn(input: string, zone: string, now = Date.now()): number {
  const text = input.trim();
  if (/^-?\d+$/.test(text)) return Number(text);
  const [relative, sign, span = "0s"] = /^now(?:\(\))? *(?:([-+])(.+))?$/i.exec(text) ?? [];
  if (relative) return now + (sign === "-" ? -1 : 1) * parseSpan(span);
  const [, date, hour = "0", minute = "00", second = "00", fraction = ".", offset] = DATE_TIME.exec(text) ?? [];
  const wall = Date.parse(`${date}T${hour.padStart(2, "0")}:${minute}:${second}${fraction.padEnd(4, "0").slice(0, 4)}Z`);
  // Date.parse turns 30 February into a day of March.
  if (!date || Number.isNaN(wall) || !wallLabel(Date.parse(date)).startsWith(date)) return NaN;
  return offset ? wall - parseOffset(offset) : fromWall(wall, zone);
}
