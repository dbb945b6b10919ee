/*
 * naming.ts: the names of series. A *key* and a *name* are escaped as in the API:
 * `temp{room=a\,b}`. A *label* is for display: `temp{room="a,b"}`.
 */
interface Named {
  field: string;
  key: string;
}

const TAG = String.raw`((?:\\.|[^\\,=])+)=((?:\\.|[^\\,])*)`;
const TAGS = new RegExp(`(?:^|,)${TAG}`, "gs");

export const unescaped = (text: string): string => text.replace(/\\([,= \\])/g, "$1");

export function tagsOf(key: string): [string, string][] {
  return [...key.matchAll(TAGS)].map(([, name, value]) => [unescaped(name!), unescaped(value!)]);
}

/** The canonical key: sorted by tag name, without empty tags. */
export function keyOf(tags: [string, string][]): string {
  return tags
    .filter(([, value]) => value !== "")
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map((tag) => tag.map((text) => text.replace(/[,=\\]/g, "\\$&")).join("="))
    .join(",");
}

export const nameOf = ({ field, key }: Named): string => (key ? `${field}{${key}}` : field);

/** `temp{device=a}` -> ["temp", "device=a"] */
export function splitSeries(name: string): [field: string, key: string] {
  const [, field = name, key = ""] = /^((?:[^{]|\{[^{}=]*\}(?!$))*)\{(.+=.*|)\}$/s.exec(name) ?? [];
  return [field, key];
}

/** `id=2,room=hall`. Quotes keep different devices distinct. */
export function tagsLabel(key: string): string {
  const quoted = (text: string): string => (/[,=]|^"/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  return tagsOf(key).map((tag) => tag.map(quoted).join("=")).join(",");
}

/** `temp{room=hall}`, `temp` for a plain column, or `{room=hall}` for a device. */
export const labelOf = ({ field, key }: Named): string => nameOf({ field, key: tagsLabel(key) });

/** The recorder cuts a long name short, and appends a checksum. */
export const SHORTENED = /\.{3}[\da-f]{8}$/;

/** The label of a name from the recorder. */
export function nameLabel(name: string): string {
  if (SHORTENED.test(name)) return unescaped(name);
  const [field, key] = splitSeries(name);
  return key ? labelOf({ field, key }) : name;
}

/** Rewrites the names in a text of the recorder. */
export const withLabels = (text: string): string =>
  text.replace(/\{(?:[^{}]|\{[^{}]*\})*\}/g, (name) => (name.includes("\\") ? nameLabel(name) : name));

export const { compare } = new Intl.Collator("en", { numeric: true });

/** These only decide what comes first when there is too much to show. */
export const PRIMARY = /(^|[._ ])(temp|temperature|tc|humidity|co2|contact|door|window|motion|occupancy|leak|moisture|smoke|state|switch|light|output|a?power|energy)$/i;
const DIAGNOSTIC = /linkquality|rssi|signal|uptime|update|firmware|last_seen|unit$|(^|[._])(id|ts)$/i;
export const prominence = (name: string): number => (DIAGNOSTIC.test(name) ? 2 : PRIMARY.test(name) ? 0 : 1);
