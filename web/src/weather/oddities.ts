/* oddities.ts: describes the sensors that are not calm at one reading, the worst first. */
import { MEANINGS } from "../marks/meanings";
import type { Sensor } from "../recording";
import { ADAPTING, CALM, REGIMES, STORM, runAt } from "../regimes";
import type { Timeline } from "../replay/timeline";

/** Storm, then learning, then prestorm. */
const RANK = [0, 1, 3, 2];

export function oddities(
  sensors: Sensor[],
  timeline: Timeline,
  reading: number,
): { answer: string; reason: string } {
  const [first, ...others] = sensors
    .map(({ name, runs }) => ({ name, run: runAt(runs, reading) }))
    .filter(({ run }) => run.regime !== CALM)
    .sort((a, b) => RANK[b.run.regime]! - RANK[a.run.regime]!);
  if (!first) return { answer: "Nothing now", reason: before(sensors, timeline, reading) };

  const state = (regime: number): string => (regime === ADAPTING ? "LEARNING" : REGIMES[regime]!);
  return {
    answer: `${first.name}: ${state(first.run.regime)}`,
    reason: [
      `${MEANINGS[first.run.regime]!} since ${timeline.zoned(first.run.from)}`,
      ...others.map(({ name, run }) => `${name}: ${state(run.regime)}`),
    ].join("; "),
  };
}

function before(sensors: Sensor[], timeline: Timeline, reading: number): string {
  const storms = sensors
    .flatMap(({ name, runs }) => runs.map((run) => ({ name, run })))
    .filter(({ run }) => run.regime === STORM && run.until <= reading)
    .sort((a, b) => b.run.until - a.run.until);
  if (!storms[0]) return "no storm so far";
  const { name, run } = storms[0];
  return `the last storm (${name}) ended ${timeline.full(run.until)}`;
}
