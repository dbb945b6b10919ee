/* outcome.ts: what the two worlds say to the three questions on top. */
import { CALM } from "../regimes";
import { count, decimal } from "../words";
import { END, STORM, timeOf } from "./run";
import type { Scene } from "./looks";
import type { World } from "./worlds.svelte";

interface Words {
  answer: string;
  reason: string;
}

const seconds = (time: number): string => `${decimal(time, 1)} s`;

/** The first node that shared its cure, and when that was of use. */
function first({ healings }: World, time: number): string | undefined {
  const one = healings.find(({ by }) => by >= 0);
  return one && one.time <= time
    ? `${seconds(time - one.time)} after node ${one.by} shared its gene`
    : undefined;
}

function healed({ healed, covered }: Scene): string {
  return `${count(healed)} of ${count(covered)} nodes evolved`;
}

export function ifTalking(world: World, scene: Scene, time: number): Words {
  if (scene.covered === 0) return before(scene, time);
  return { answer: healed(scene), reason: first(world, time) ?? "no node has shared a gene yet" };
}

export function ifSilent(scene: Scene, time: number): Words {
  if (scene.covered === 0) return before(scene, time);
  return {
    answer: healed(scene),
    reason: "the same storm, but nodes share no genes",
  };
}

function before({ counts }: Scene, time: number): Words {
  const left = STORM - time;
  const all = counts.reduce((sum, one) => sum + one, 0);
  return {
    answer: `${count(counts[CALM]!)} of ${count(all)} nodes calm`,
    reason: left > 0 ? `the storm starts in ${seconds(left)}` : "there is no storm",
  };
}

/** When a liar was caught last. */
export function lastBan({ bans }: World, time: number): number | undefined {
  return bans.filter((one) => one <= time).at(-1);
}

/** The first reading at which nine of ten that the storm covers were healed. */
export function reached({ scenes }: World, known: number): number | undefined {
  const found = scenes.findIndex(
    ({ healed, covered }, i) => i <= known && covered > 0 && healed >= 0.9 * covered,
  );
  return found < 0 ? undefined : found;
}

/** `known` is the last simulated reading; for `talking` and `silent`, see reached(). */
export function outcome(known: number, talking?: number, silent?: number): Words {
  const isOver = timeOf(known) >= END;
  const after = (reading: number): string => seconds(timeOf(reading) - STORM);
  const without =
    silent === undefined
      ? `without sharing: ${isOver ? "not" : "still not"} reached after ${after(known)}`
      : `without sharing: ${after(silent)}`;
  if (talking === undefined) {
    if (isOver) return { answer: "Never with sharing", reason: without };
    return { answer: "Not known yet", reason: "too few nodes have evolved" };
  }
  return { answer: `${after(talking)} with sharing`, reason: without };
}
