/* traffic.ts: totals of predictive suppression up to and including one reading. */
import type { Sensor } from "../recording";

const FLOAT32_SIZE = 4;

interface Traffic {
  /** Readings. */
  taken: number;
  sent: number;
  /** Bytes before and after compression. */
  raw: number;
  bytes: number;
  ratio: string;
}

export function traffic(sensors: Sensor[], reading: number): Traffic {
  const sum = (each: (sensor: Sensor) => Uint32Array): number =>
    sensors.reduce((all, sensor) => all + each(sensor)[reading]!, 0);
  const taken = sum((sensor) => sensor.taken);
  const bytes = sum((sensor) => sensor.replay.bytes);
  const raw = taken * FLOAT32_SIZE;
  const ratio = bytes > 0 ? `${(raw / bytes).toFixed(2)}:1` : "No data";
  return { taken, sent: sum((sensor) => sensor.sent), raw, bytes, ratio };
}
