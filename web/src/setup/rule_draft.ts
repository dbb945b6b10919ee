/* rule_draft.ts: converts between the fields of the rule form and a rule's text. Only the recorder judges that text. */
import { display } from "../display.svelte";
import { tagsOf } from "../naming";
import type { Reading } from "./setup.svelte";

export interface StoredRule {
  name: string;
  expression: string;
  origin: "configuration" | "dashboard";
  problem: string | null;
}

/** The response of /api/v1/dashboard. */
export interface Settings {
  rules: StoredRule[];
  devices: { stream: string; key: string; name: string; group: string }[];
  plain_streams: { stream: string; database: string; policy: string }[];
  targets: { name: string; is_default: boolean }[];
  program: "none" | "allowed";
  mqtt_events: boolean;
  time_zone: string;
  problem: string | null;
}

export interface Draft {
  selector: string;
  operator: string;
  value: string;
  length: string;
  lengthUnit: string;
  /** The clauses without a field of their own. */
  rest: string;
  /** Undefined: the usual ones. */
  targets: string[] | undefined;
}

export const NO_DATA = "no data";
/** Each has its words in the menu, and in a suggested name. */
export const OPERATORS: Record<string, [string, string]> = {
  ">": ["is above", "high"],
  ">=": ["is at least", "high"],
  "<": ["is below", "low"],
  "<=": ["is at most", "low"],
  "=": ["is", ""],
  "!=": ["is not", "not"],
  [NO_DATA]: ["has no data", "missing"],
};
export const LENGTH_UNITS = { s: "seconds", m: "minutes", h: "hours", d: "days" };

const quoted = (text: string): string => (/^[\p{L}\p{N}_.:@°%/+-]+$/u.test(text) ? text : `"${text.replace(/["\\]/g, "\\$&")}"`);

/** Selects exactly one device, unless it is for all. The other tags of an entity are attributes, which can change. */
export function selectorOf(series: Reading, settings: Settings, isForAllDevices = false): string {
  if (isForAllDevices) return quoted(`${series.stream}:${series.field}`);
  const { isEntity } = display.of(series);
  const owner = settings.plain_streams.find(({ stream }) => stream === series.stream);
  const stream = owner ? `${series.stream}@${owner.database}@${owner.policy}` : series.stream;
  const tags = tagsOf(series.key).filter(([name]) => !isEntity || name === "domain" || name === "entity_id");
  const list = [...tags.map((tag) => tag.map(quoted).join("=")), ...(isEntity ? [] : ['*=""'])];
  return `${quoted(`${stream}:${series.field}`)}{${list.join(",")}}`;
}

export function compose({ selector, operator, value, length, lengthUnit, rest, targets }: Draft): string {
  // The pages print a typographic minus, which people may copy.
  const limit = operator === NO_DATA ? "" : quoted(value.trim().replace(/^−/, "-"));
  const duration = /^0*$/.test(length.trim()) ? "" : `for ${length.trim()}${lengthUnit}`;
  return [selector, operator, limit, duration, rest.trim(), targets && `to ${targets.join(",")}`].filter(Boolean).join(" ");
}

const QUOTED = String.raw`"(?:\\.|[^"\\])*"`;
const COMPOSED = new RegExp(
  String.raw`^((?:${QUOTED}|[^\s"])+) (?:(no data)|([<>]=?|!?=) (${QUOTED}|\S+))(?: for (\d+)([smhd]))?( .*?)??(?: to ([^\s"]+))?$`,
);

/** Undefined unless compose() would give the same text. */
export function decompose(expression: string): Draft | undefined {
  const [, selector = "", noData, operator = noData ?? "", limit = "", length = "", lengthUnit = "m", rest = "", to] = COMPOSED.exec(expression) ?? [];
  const value = limit.startsWith('"') ? limit.slice(1, -1).replace(/\\(.)/g, "$1") : limit;
  const draft = { selector, operator, value, length, lengthUnit, rest: rest.trim(), targets: to?.split(",") };
  return compose(draft) === expression ? draft : undefined;
}

/** The values of a series with two states, and their words. */
export function statesOf(series: Reading): [value: string, word: string][] {
  const { states } = display.of(series);
  if (typeof series.value === "boolean") return ["true", "false"].map((word) => [word, word]);
  const values = series.field === "state" ? ["off", "on"] : ["0", "1"];
  return states[0] && states[1] ? [1, 0].map((i) => [values[i]!, states[i]!]) : [];
}

/** A name may have 64 bytes and no colon. */
export function suggestName(words: string, taken: string[]): string {
  const letters = [...words.replace(/[:\s]+/g, " ")];
  while (new TextEncoder().encode(letters.join("")).length > 60) letters.pop();
  const name = letters.join("").trim() || "rule";
  let number = 1;
  while (taken.includes(number > 1 ? `${name} ${number}` : name)) number++;
  return number > 1 ? `${name} ${number}` : name;
}
