/* tracks.ts: selects the fields that Weather Replay plots. */
import { address } from "../address.svelte";
import type { Field, Recording } from "../recording";
import { vibration } from "./machine";

const TRACKS = ["field1", "field2", "field3"];
const PRESSURE = /pres|baro|\b(mbar|hpa)\b/i;

/** The fields in the URL come first, then pressure, then the others. */
export function tracks({ kind, fields }: Recording): Field[] {
  if (kind === "sample") {
    return address.get("as") === "machine" ? [vibration(fields[0]!), ...fields.slice(1)] : fields;
  }
  const named = TRACKS.map((key) => fields.find(({ name }) => name === address.get(key)));
  const pressure =
    fields.find(({ name }) => /^p\b/i.test(name)) ??
    fields.find(({ name, unit }) => PRESSURE.test(`${name} ${unit}`));
  return [...new Set([...named, pressure, ...fields])]
    .filter((field) => field !== undefined)
    .slice(0, TRACKS.length);
}
