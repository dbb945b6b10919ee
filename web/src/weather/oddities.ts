/* oddities.ts: "What is odd?" at one reading, the worst sensor first. */
import type { Sensor } from "../recording";
import { ADAPTING, CALM, REGIMES, STORM, runAt } from "../regimes";
import { clock, shortDay } from "../words";

/** Storm, then learning, then prestorm. */
const RANK = [0, 1, 3, 2];

export function oddities(
  sensors: Sensor[],
  times: Float64Array,
  reading: number,
): { answer: string; reason: string } {
  const [first, second] = sensors
    .map(({ name, runs }) => ({ name, run: runAt(runs, reading) }))
    .filter(({ run }) => run.regime !== CALM)
    .sort((a, b) => RANK[b.run.regime]! - RANK[a.run.regime]!);
  if (!first) return { answer: "Nothing now", reason: before(sensors, times, reading) };

  const since = clock(times[first.run.from]!);
  const learns = first.run.regime === ADAPTING;
  const answer = learns
    ? `${first.name}: LEARNING`
    : `${first.name}: ${REGIMES[first.run.regime]!} at ${since}`;
  if (second) {
    const state =
      second.run.regime === ADAPTING
        ? "LEARNING"
        : `in ${REGIMES[second.run.regime]!}`;
    const from = clock(times[second.run.from]!);
    return { answer, reason: `${second.name.toLowerCase()} has been ${state} since ${from}` };
  }
  if (learns) return { answer, reason: `adapting to a new baseline since ${since}` };
  return { answer, reason: "the others are calm" };
}

function before(sensors: Sensor[], times: Float64Array, reading: number): string {
  const storms = sensors
    .flatMap(({ name, runs }) => runs.map((run) => ({ name, run })))
    .filter(({ run }) => run.regime === STORM && run.until <= reading)
    .sort((a, b) => b.run.until - a.run.until);
  if (!storms[0]) return "no storm so far";
  const { name, run } = storms[0];
  const end = times[run.until]!;
  return `the last storm (${name.toLowerCase()}) ended ${shortDay(end)} ${clock(end)}`;
}
