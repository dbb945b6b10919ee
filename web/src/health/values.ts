/* values.ts: the latest value of a sensor, as people read it. */
import { display } from "../display.svelte";
import { stateName } from "../explore/state_names";
import { exact } from "../words";
import type { Sensor } from "./archive";

const BINARY_DOMAIN = /(^|[ ,]domain=)(binary_sensor|switch|light|input_boolean)\b/;

/** Without its unit. A number is rounded to `digits`, but keeps all before the point. */
export function valueText(sensor: Sensor, digits = 17): string {
  const { value, stream, key } = sensor;
  const { isEntity, field, states } = display.of(sensor);
  const isState = isEntity && field === "" && (typeof value !== "number" || states[value] || BINARY_DOMAIN.test(`${stream} ${key}`));
  if (isState && value !== null) return stateName(value, states);
  if (typeof value !== "number") return String(value);
  return exact(Math.abs(value) >= 10 ** digits ? Math.round(value) : Number(value.toPrecision(digits)));
}
