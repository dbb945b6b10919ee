/* zone.svelte.ts: the time zone of all pages. Whatever calls these functions follows its changes. */
import { formatIn, offsetAt, parseIn } from "./calendar";
import { loadPreference, savePreference } from "./preference";

const KEY = "qres-zone";

function validZone(name: string | undefined): string | undefined {
  try {
    if (name) offsetAt(0, name);
    return name || undefined;
  } catch {
    return undefined;
  }
}

export const LOCAL_ZONE = validZone(new Intl.DateTimeFormat().resolvedOptions().timeZone) ?? "UTC";
let chosen = $state(validZone(loadPreference(KEY)));
addEventListener("storage", () => (chosen = validZone(loadPreference(KEY))));

export const zone = {
  /** "local", "UTC" or an IANA name. */
  get setting(): string {
    return chosen ?? "local";
  },
  /** "UTC" or an IANA name. */
  get name(): string {
    return chosen ?? LOCAL_ZONE;
  },
  choose(setting: string): void {
    chosen = validZone(setting);
    savePreference(KEY, chosen);
  },
};

/** "2016-02-01 12:00 UTC+01:00", with seconds and milliseconds unless they are 0. */
export const timeLabel = (ms: number): string => formatIn(ms, zone.name);

/** The same without milliseconds. */
export const timestamp = (ms: number): string => timeLabel(Math.floor(ms / 1000) * 1000);

/** "12:00 UTC+01:00", for recent events. */
export const wallClock = (ms: number): string => timeLabel(ms - (ms % 60000)).replace(/^\S+ /, "");

/** Rewrites the UTC times in a text of the recorder. */
export function withZone(text: string): string {
  return text.replace(/\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::[\d.]+)?(?:Z| UTC)(?![-−+\w])/g, (time) => timeLabel(parseIn(time, "UTC")));
}
