/* display.svelte.ts: the names and units that the recorder gives its devices and series. */
import { request } from "./explore/influxql";
import { nameOf, tagsOf } from "./naming";

export interface Subject {
  stream: string;
  /** Empty for a device. */
  field: string;
  key: string;
}

export interface Display {
  /** "Freezer temp" */
  name: string;
  device: string;
  /** Empty for the state of an entity. */
  field: string;
  unit: string;
  /** Such as a room; may be empty. */
  group: string;
  deviceClass: string;
  /** The words for 0 and 1, which may be empty. */
  states: string[];
  /** Of Home Assistant. */
  isEntity: boolean;
}

type Answer = Pick<Display, "name" | "device" | "field" | "unit" | "group" | "states"> & { device_class: string; is_entity: boolean };

/** A request may have 1,000 lines and 256 KiB. */
const LINES_MAX = 1000;
const CHARACTERS_MAX = 80000;
const REFRESH_MS = 60000;
const RETRY_MS = 5000;

// Rendering adds entries, so they cannot be state. `version` announces their changes.
const entries: Record<string, { value?: Display; expires: number }> = {};
const wanted: string[] = [];
let version = $state(0);
let loading = Promise.resolve();

async function loadWanted(): Promise<void> {
  let hasChanged = false;
  while (wanted.length > 0) {
    let size = 0;
    const lines = wanted.slice(0, LINES_MAX).filter((line, i) => (size += line.length + 1) <= CHARACTERS_MAX || i === 0);
    wanted.splice(0, lines.length);
    try {
      const { names } = await request<{ names: Answer[] }>("names", { method: "POST", body: lines.join("\n"), signal: AbortSignal.timeout(30000) });
      names.forEach(({ device_class: deviceClass, is_entity: isEntity, ...rest }, i) => {
        const [entry, value] = [entries[lines[i]!]!, { ...rest, deviceClass, isEntity }];
        hasChanged ||= JSON.stringify(value) !== JSON.stringify(entry.value);
        entry.value = value;
      });
    } catch {
      for (const line of lines) entries[line]!.expires = performance.now() + RETRY_MS;
    }
  }
  if (hasChanged) version++;
}

function lookUp(subject: Subject): Display | undefined {
  const line = [subject.stream, nameOf(subject)].map((text) => text.replace(/\p{Cc}/gu, " ")).join("\t");
  const entry = (entries[line] ??= { expires: 0 });
  if (entry.expires <= performance.now()) {
    entry.expires = performance.now() + REFRESH_MS;
    if (wanted.push(line) === 1) loading = loading.then(loadWanted);
  }
  return entry.value;
}

function placeholder({ stream, field, key }: Subject): Display {
  const device = tagsOf(key).map(([, value]) => value).join(" ") || stream;
  return { name: `${device} ${field}`.trim(), device, field, unit: "", group: "", deviceClass: "", states: [], isEntity: false };
}

export const display = {
  /** Reactive. Until the recorder has responded, the tag values stand in. */
  of(subject: Subject): Display {
    void version;
    return lookUp(subject) ?? placeholder(subject);
  },
  /** Waits for the names of series and their devices, so that a page is laid out only once. Never fails. */
  async load(subjects: Subject[]): Promise<void> {
    for (const subject of subjects) [subject, { ...subject, field: "" }].forEach(lookUp);
    await loading;
  },
  /** The same for a file, in which a placeholder would stay. Throws unless all names are known. */
  async require(subjects: Subject[]): Promise<void> {
    await this.load(subjects);
    if (!subjects.every(lookUp)) throw new Error("the recorder did not send the names and units; try again");
  },
  /** After a change of names: looks them all up again when they are next shown. */
  expire(): void {
    for (const entry of Object.values(entries)) entry.expires = 0;
    version++;
  },
};

export const withUnit = (text: string, unit: string): string => (unit ? `${text} ${unit}` : text);

/** Whether a field only describes an entity. So does `state` if one of `others` is the `value` of the same entity. */
export function isAttribute(series: Subject, others: Subject[] = []): boolean {
  if (series.field === "value" || !display.of({ ...series, field: "" }).isEntity) return false;
  return series.field !== "state" || others.some(({ stream, key, field }) => field === "value" && key === series.key && stream === series.stream);
}
