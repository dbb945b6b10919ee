/*
 * station_fixture.mjs: a recorder with 40 days of 20 seeded weather stations, as
 * `weather,device=st01..st20 temp=,hum=,wind=`. They have outliers, a gap, dead
 * stations and about 750 stored alerts.
 */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const HOUR = 3600000;
const DAY = 24 * HOUR;
/** The time of the newest rows. There is one row per station and hour. */
export const END = Math.floor(Date.now() / HOUR) * HOUR;
export const START = END - 40 * DAY;
export const STATIONS = Array.from({ length: 20 }, (_, i) => `st${String(i + 1).padStart(2, "0")}`);
/** The time of the last row of each dead station. Each has an active `silent` alert. */
export const DEAD = { st07: END - 3 * DAY, st16: END - 12 * DAY };
export const GAP = { device: "st03", from: START + 10 * DAY, to: START + 14 * DAY };
/** Each has an `anomaly` alert. All other temperatures are between -12 and 16. */
export const OUTLIERS = [
  { device: "st05", time: START + 8 * DAY, temp: 124 },
  { device: "st11", time: START + 25 * DAY, temp: -39 },
];
/** Detection is off, so that the alerts are the seeded ones. Restart with these options. */
export const OPTIONS = ["--influx", "yes", "--watch-days", "0", "--anomaly-sensitivity", "off"];

let seed = 68;
const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647;

function rowsAt(time) {
  const days = (time - START) / DAY;
  const weather = 5 * Math.sin(days / 2.3) + 3 * Math.sin(2 * Math.PI * days);
  return STATIONS.flatMap((device, i) => {
    if (time > DEAD[device] || (device === GAP.device && time > GAP.from && time < GAP.to)) return [];
    const values = [weather + i / 2 - 3 + random(), 75 - 2 * weather - i + 6 * random(), 4 * random() ** 2];
    const [temp, hum, wind] = values.map((value) => Number(value.toFixed(1)) + 0);
    return { time, device, temp, hum, wind, ...OUTLIERS.find((one) => one.device === device && one.time === time) };
  });
}

/** `{ time, device, temp, hum, wind }`, oldest first. */
export const ROWS = Array.from({ length: 40 * 24 + 1 }, (_, i) => rowsAt(START + i * HOUR)).flat();

/** `{ kind, series, start, end, text }`; an active alert has no `end`. */
export const ALERTS = [
  ...ROWS.filter(({ time }) => time < END - DAY && random() < 0.041).map(({ time, device }, i) => ({
    kind: i % 4 ? "anomaly" : "storm",
    series: `${["temp", "hum", "wind"][i % 3]}{device=${device}}`,
    start: time,
    end: time + (i % 4 ? 0 : 6 * HOUR),
    text: i % 4 ? "far from the predicted value" : "the readings changed unusually",
  })),
  ...OUTLIERS.map(({ device, time, temp }) => ({
    kind: "anomaly",
    series: `temp{device=${device}}`,
    start: time,
    end: time,
    text: `${temp} is outside the earlier range`,
  })),
  ...[[GAP.device, GAP.from, GAP.to], ...Object.entries(DEAD)].map(([device, start, end]) => ({
    kind: "silent",
    series: `{device=${device}}`,
    start,
    end,
    text: "no data received; check the device and its connection",
  })),
].sort((a, b) => a.start - b.start);

/** Starts an empty `Recorder` with the stations, and with further options of qresd. */
export async function startStations(recorder, ...options) {
  await recorder.start(...OPTIONS);
  const lines = ROWS.map(
    ({ time, device, temp, hum, wind }) => `weather,device=${device} temp=${temp},hum=${hum},wind=${wind} ${time}`,
  );
  const response = await fetch(`${recorder.address}write?precision=ms`, { method: "POST", body: lines.join("\n") });
  assert.equal(response.status, 204);
  await recorder.kill();
  const records = ALERTS.map(({ kind, series, start, end, text }) =>
    [kind, 0, start / 1000, end ? end / 1000 : "-", END / 1000, "weather", series, `${text}\n`].join("\t"),
  );
  mkdirSync(join(recorder.state, "alerts"), { recursive: true });
  writeFileSync(join(recorder.state, "alerts/journal"), records.join(""));
  await recorder.start(...OPTIONS, ...options);
}
