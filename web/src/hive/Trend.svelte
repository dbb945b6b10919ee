<!-- Trend.svelte: one measurement since the page was opened. Gaps stay empty. -->
<script lang="ts">
  import { wallClock } from "../zone.svelte";
  import type { Sample } from "./activity.svelte";

  interface Props {
    title: string;
    samples: Sample[];
    field: keyof Sample;
    format: (value: number) => string;
  }
  let { title, samples, field, format }: Props = $props();

  const GAP_MS = 10000;
  const start = $derived(samples[0]?.time ?? 0);
  const last = $derived(samples.at(-1)?.[field] ?? NaN);
  const peak = $derived(Math.max(0, ...samples.map((one) => one[field] || 0)));
  const path = $derived(
    samples
      .map((one, i) => {
        if (Number.isNaN(one[field])) return "";
        const before = samples[i - 1];
        const isJoined = before && !Number.isNaN(before[field]) && one.time - before.time < GAP_MS;
        const x = (100 * (one.time - start)) / (samples.at(-1)!.time - start || 1);
        return `${isJoined ? "L" : "M"}${x} ${100 - (100 * one[field]) / (peak || 1)}h0`;
      })
      .join(""),
  );
</script>

<section class="panel">
  <h2>{title} <span>{Number.isNaN(last) ? "not reported" : format(last)}</span></h2>
  <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true"><path d={path} /></svg>
  <p><span>since {wallClock(start)}</span> {#if peak > 0}<span>0 to {format(peak)}</span>{/if}</p>
</section>

<style>
  h2,
  p {
    display: flex;
    flex-wrap: wrap;
    justify-content: space-between;
    gap: 0 8px;
  }
  h2 span {
    font-weight: 400;
  }
  p {
    font-size: 12px;
    color: var(--ink3);
  }
  svg {
    width: 100%;
    height: 36px;
    margin: 8px 0 4px;
    overflow: visible;
    border-bottom: 1px solid var(--border);
  }
  path {
    fill: none;
    stroke: var(--adapting);
    stroke-width: 2;
    stroke-linecap: round;
    vector-effect: non-scaling-stroke;
  }
</style>
