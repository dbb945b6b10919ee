<!-- Sparkline.svelte: a small line, steps or a bar of states. -->
<script lang="ts">
  import { stateColours, valueLabel } from "../explore/appearance";
  import { endOf, gapsOf, totalsOf } from "../explore/lines";
  import type { Bucket } from "../explore/series";
  import { extremes } from "../explore/y_range";
  import { duration } from "../words";
  import { STEP_COUNT, type Sparkline } from "./sparklines";

  const { line }: { line: Sparkline } = $props();

  const HEIGHT = 20;
  /** In steps. */
  const STATE_WIDTH_MIN = 0.6;
  const { buckets, range, states, isHeld } = $derived(line);
  const step = $derived((range.to - range.from) / STEP_COUNT);
  const [low, high] = $derived(extremes(buckets.map((bucket) => bucket[3])));
  const x = (time: number): number => Number(((time - range.from) / step).toFixed(2));
  const short = (value: number): string => valueLabel(Number(value.toPrecision(7)));

  /** A single point is a dot. */
  function path(): string {
    const gaps = gapsOf(line, step);
    // Means of a constant can differ in their last digits.
    const isFlat = high - low <= 1e-12 * Math.abs(high);
    const parts = buckets.map((bucket, i) => {
      const share = isFlat ? (high === 0 ? 1 : 0.5) : (high / 2 - bucket[3] / 2) / (high / 2 - low / 2);
      const place = `${x(bucket[0])} ${(HEIGHT * share).toFixed(1)}`;
      return (i > 0 && !gaps[i] ? `L${place}` : `M${place}h.01`) + (isHeld ? `H${x(endOf(bucket))}` : "");
    });
    return parts.join("");
  }

  const bar = (bucket: Bucket): string => `M${x(bucket[0])} 4H${Math.max(x(endOf(bucket)), x(bucket[0]) + STATE_WIDTH_MIN)}v12H${x(bucket[0])}z`;
</script>

<svg viewBox="0 0 {STEP_COUNT} {HEIGHT}" preserveAspectRatio="none" role="img">
  {#if states}
    {const colours = $derived(stateColours(states))}
    {const totals = $derived(totalsOf(line))}
    <title>{totals.slice(0, 5).map(({ state, held }) => `${states[state]!.name} for ${duration(held / 1000)}`).join(", ")}</title>
    {#each totals as { state, buckets: own } (state)}<path d={own.map(bar).join("")} fill={colours[state]!.fill} />{/each}
  {:else}
    <title>Means from {short(low)} to {short(high)}</title>
    <path class="line" d={path()} />
  {/if}
</svg>

<style>
  svg {
    width: 100%;
    height: 18px;
    overflow: visible;
  }
  .line {
    fill: none;
    stroke: var(--sparkline, var(--adapting));
    stroke-width: 1.5;
    stroke-linecap: round;
    stroke-linejoin: round;
    vector-effect: non-scaling-stroke;
  }
</style>
