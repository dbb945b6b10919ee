/*
 * machine.ts: the weather as a machine that vibrates at 2 mm/s: each mbar that
 * pressure fell within an hour adds 1 mm/s, and each that it rose subtracts 1.
 */
import type { Field } from "../recording";

const REST = 2; // mm/s
const HOUR = 6; // readings

let made: Field | undefined;

export function vibration({ values: pressure }: Field): Field {
  return (made ??= {
    name: "Vibration",
    unit: "mm/s",
    allowed: 0.1,
    places: 2,
    values: pressure.map((value, i) =>
      Number(Math.max(REST + pressure[Math.max(i - HOUR, 0)]! - value, 0).toFixed(2)),
    ),
  });
}
