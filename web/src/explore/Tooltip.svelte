<!-- Tooltip.svelte: the readings at the pointer, or the alerts if it is on their strip. -->
<script lang="ts">
  import Status from "../marks/Status.svelte";
  import { withLabels } from "../naming";
  import { stateOf } from "../states";
  import { withZone } from "../zone.svelte";
  import { colourOf, roundedLabel, subjectOf, valueLabel } from "./appearance";
  import { bucketLabel } from "./axis";
  import { nearest } from "./lines";
  import type { Line } from "./panels";
  import type { Scene } from "./plot";
  import { concerns, type Alert, type Bucket } from "./series";
  import { HOUR } from "./time";

  interface Props {
    id: string;
    scene: Scene;
    /** The plot, and a position in it. The strip is above it. */
    area: HTMLElement;
    pointer: { x: number; y: number };
  }
  const { id, scene, area, pointer }: Props = $props();

  /** Pixels to the farthest reading that is shown, and the tolerance for aiming at a spike. */
  const [REACH, SNAP] = [40, 3];
  const MARGIN = 14;
  const ALERTS_MAX = 5;
  const ROWS_MAX = Math.min(innerWidth, innerHeight) < 600 ? 6 : 20;
  let width = $state(0);
  let height = $state(0);
  const { lines, range, step, axis, y } = $derived(scene);
  const box = $derived(pointer && area.getBoundingClientRect());
  const perPixel = $derived((range.to - range.from) / box.width);
  const time = $derived(range.from + pointer.x * perPixel);
  const isOnStrip = $derived(pointer.y < 0 && scene.alerts.length > 0);

  const yOf = (value: number): number => box.height * Math.min(Math.max((y[1] - value) / (y[1] - y[0]), 0), 1);
  const offset = ([start]: Bucket): number => Math.abs(start - time) / perPixel;
  const closestY = ([, ...values]: Bucket): number =>
    nearest(values.slice(0, 3).map((value) => [yOf(value)]), pointer.y, Infinity)![0]!;
  const distance = (bucket: Bucket): number => 4 * offset(bucket) + Math.abs(closestY(bucket) - pointer.y);
  const byDistance = (a: { bucket: Bucket }, b: { bucket: Bucket }) => distance(a.bucket) - distance(b.bucket);

  const target = $derived.by(() => {
    if (isOnStrip) return undefined;
    const near = lines.flatMap((line) => line.buckets.filter((one) => offset(one) <= REACH).map((bucket) => ({ line, bucket })));
    const least = near.reduce((min, { bucket }) => Math.min(min, offset(bucket)), REACH);
    return near.filter(({ bucket }) => offset(bucket) <= least + SNAP).sort(byDistance)[0];
  });
  const rows = $derived(
    lines.flatMap((line) => {
      const bucket = target && nearest(line.buckets, target.bucket[0], (REACH / 4) * perPixel);
      return bucket ? { line, bucket } : [];
    }).sort(byDistance),
  );
  const gapTo = ({ start_ms, end_ms }: Alert): number => Math.max(start_ms - time, time - (end_ms ?? Date.now()), 0) / perPixel;
  const alerts = $derived(
    scene.alerts
      .filter((alert) => gapTo(alert) <= 2 * SNAP && (!target || concerns(alert, target.line.series)))
      .sort((a, b) => gapTo(a) - gapTo(b)),
  );
  const omitted = $derived(Math.max(rows.length - ROWS_MAX, 0) + Math.max(alerts.length - ALERTS_MAX, 0));

  /** After the pointer, or before it at the edge of the window. */
  const place = (at: number, size: number, limit: number): number =>
    at + MARGIN + size < limit ? at + MARGIN : Math.max(at - MARGIN - size, 4);
</script>

{#snippet row({ index, label }: Line, note: string, value: string, isTarget = false)}
  <p class="row" class:target={isTarget}>
    <i style:background={colourOf(index)}></i><span>{label}</span> <small>{note}</small> <b>{value}</b>
  </p>
{/snippet}

{#if target}
  <i
    class="dot"
    style:left="{box.left + Math.max(target.bucket[0] - range.from, 0) / perPixel}px"
    style:top="{box.top + closestY(target.bucket)}px"
    style:background={colourOf(target.line.index)}
  ></i>
{/if}
<div
  {id}
  role="tooltip"
  bind:offsetWidth={width}
  bind:offsetHeight={height}
  style:left="{place(box.left + pointer.x, width, innerWidth)}px"
  style:top="{place(box.top + pointer.y, height, innerHeight)}px"
>
  <small>{bucketLabel(axis, target?.bucket[0] ?? Math.floor(time / step) * step, step)}</small>
  {#each rows.slice(0, ROWS_MAX).sort((a, b) => b.bucket[3] - a.bucket[3]) as { line, bucket: [start, min, max, mean] }, i (i)}
    {@const spread = min < max ? `${roundedLabel(min)} to ${roundedLabel(max)}` : ""}
    {@const note = start === target?.bucket[0] ? spread : `at ${axis.toInput(start)}`}
    {@const value = min < max ? roundedLabel(mean, line.unit) : valueLabel(Number(min.toPrecision(12)), line.unit)}
    {@render row(line, note, value, line === target?.line)}
  {:else}
    {#if alerts.length === 0}<p>No {isOnStrip ? "alerts" : "readings"}</p>{/if}
  {/each}
  {#each isOnStrip ? [] : target ? [target.line] : lines.slice(0, ROWS_MAX) as line, i (i)}
    {#each Object.entries({ estimate: line.estimates, forecast: line.forecast }) as [name, own] (name)}
      {@const point = nearest(own?.points ?? [], time, HOUR / 2)}
      {#if point}{@render row(line, name, roundedLabel(point[1], line.unit))}{/if}
    {/each}
  {/each}
  {#each alerts.slice(0, ALERTS_MAX) as alert, i (i)}
    <p class="alert">
      <Status state={stateOf(alert.kind)} />
      {subjectOf(alert)}<br /><small>{withZone(withLabels(alert.text))}</small>
    </p>
  {/each}
  {#if omitted > 0}<small>and {omitted} more</small>{/if}
</div>

<style>
  div,
  .dot {
    position: fixed;
    z-index: 3;
    pointer-events: none;
  }
  div {
    width: max-content;
    max-width: min(380px, 100vw - 8px);
    padding: 6px 10px;
    border: 1px solid var(--border);
    border-radius: 6px;
    background: var(--raised);
    box-shadow: 0 4px 16px #0003;
    font-size: 12px;
  }
  i {
    flex: none;
    width: 10px;
    height: 10px;
    border-radius: 5px;
    forced-color-adjust: none;
  }
  .dot {
    margin: -5px;
    outline: 2px solid var(--ink);
  }
  .row {
    display: flex;
    align-items: center;
    gap: 8px;
    margin: 0 -10px;
    padding: 0 10px;
    white-space: nowrap;
  }
  span {
    flex: auto;
    overflow: hidden;
    text-overflow: ellipsis;
  }
  b {
    min-width: 3.6em;
    font-weight: inherit;
    text-align: right;
  }
  .target {
    background: var(--line);
    font-weight: 600;
  }
  .alert {
    margin-top: 4px;
    overflow-wrap: anywhere;
  }
  small {
    font-size: 11px;
    color: var(--ink2);
  }
</style>
