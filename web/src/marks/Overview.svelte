<!--
  Overview.svelte: the whole recording in a strip, with what is in sight of it
  and a slider to go elsewhere.
-->
<script lang="ts">
  import type { Playback } from "../playback.svelte";
  import type { Sensor } from "../recording";
  import { CALM, REGIMES, WIDTHS, runs } from "../regimes";
  import type { Timeline } from "../replay/timeline";
  import { segments } from "./gaps";
  import Seek from "./Seek.svelte";

  interface Props {
    sensors: Sensor[];
    timeline: Timeline;
    playback: Playback;
    from: number;
    span: number;
  }
  let { sensors, timeline, playback, from, span }: Props = $props();

  const HEIGHT = 54;
  let width = $state(0);
  const end = $derived(timeline.length - 1);
  const x = (i: number): number => (i / end) * width;

  const curve = $derived.by(() => {
    const values = sensors[0]!.values;
    const present = values.filter(Number.isFinite);
    const high = Math.max(...present);
    const range = high - Math.min(...present) || 1;
    const point = (i: number): string =>
      `${x(i).toFixed(1)} ${(4 + ((high - values[i]!) / range) * (HEIGHT - 18)).toFixed(1)}`;
    return segments(0, end, timeline.gaps, values).map((run) => `M${run.map(point).join("L")}`).join("");
  });

  /** The worst that any sensor is in: storm, prestorm, adapting, calm. */
  const worst = $derived.by(() => {
    const rank = [0, 2, 3, 1];
    const all = sensors.map((sensor) => sensor.replay.regime);
    return runs(
      all[0]!.map((_, i) =>
        all.map((one) => one[i]!).reduce((a, b) => (rank[b]! > rank[a]! ? b : a)),
      ),
    ).filter((run) => run.regime !== CALM);
  });

  const dates = $derived(timeline.ticks(0, end, width));
</script>

<div class="strip" bind:clientWidth={width}>
  <svg {width} height={HEIGHT + 18} aria-hidden="true">
    <path class="curve" d={curve} />
    {#each worst as run (run.from)}
      <rect
        class={REGIMES[run.regime]}
        x={x(run.from)}
        y={HEIGHT - 4 - WIDTHS[run.regime]! / 2}
        width={Math.max(x(run.until) - x(run.from), 1)}
        height={WIDTHS[run.regime]}
      />
    {/each}
    <rect
      class="sight"
      x={x(from) + 0.5}
      y="0.5"
      width={x(span)}
      height={HEIGHT - 1}
      rx="2"
    />
    <path class="now" d="M{x(playback.position)} 1V{HEIGHT - 1}" />
    {#each dates as date, i (i)}
      <text x={date.x} y={HEIGHT + 14} text-anchor="middle">{date.text}</text>
    {/each}
  </svg>
  <Seek {playback} label="Time in the recording" text={timeline.full(playback.reading)} />
</div>

<style>
  .strip {
    position: relative;
  }
  .curve {
    fill: none;
    stroke: var(--ink3);
  }
  .prestorm {
    fill: var(--prestorm);
  }
  .storm {
    fill: var(--storm);
  }
  .adapting {
    fill: var(--adapting);
  }
  .sight {
    fill: var(--band);
    stroke: var(--ink3);
  }
  .now {
    stroke: var(--ink);
    stroke-width: 1.5;
  }
  text {
    font-size: 12px;
    fill: var(--ink3);
  }
</style>
