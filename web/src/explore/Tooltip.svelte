<!-- Tooltip.svelte: the readings at the pointer, or the alerts if it is on their strip. -->
<script lang="ts">
  import Status from "../marks/Status.svelte";
  import { colourOf, reasonOf, roundedLabel, stateColours, subjectOf, textOf, valueLabel } from "./appearance";
  import { bucketLabel, lengthLabel } from "./axis";
  import { barAt, distanceTo, endOf, heldAt, nearest, weightOf } from "./lines";
  import type { Line } from "./panels";
  import { periodLabel } from "./periods";
  import type { Scene } from "./plot";
  import { slotOf } from "./plot_marks";
  import { concerns, type Alert, type Bucket } from "./series";
  import { HOUR } from "./time";

  interface Props {
    id: string;
    scene: Scene;
    /** The plot, and a position in it. The strip is above it. */
    area: HTMLElement;
    pointer: { x: number; y: number; time?: number };
  }
  const { id, scene, area, pointer }: Props = $props();

  type Reading = { line: Line; bucket: Bucket };
  /** Pixels to the farthest reading that is shown, and the tolerance for aiming at a spike. */
  const [REACH, SNAP] = [40, 3];
  const MARGIN = 14;
  const ALERTS_MAX = 5;
  const ROWS_MAX = Math.min(innerWidth, innerHeight) < 600 ? 6 : 20;
  let width = $state(0);
  let height = $state(0);
  const { lines, range, step, axis, naming, y } = $derived(scene);
  const box = $derived(pointer && area.getBoundingClientRect());
  const perPixel = $derived((range.to - range.from) / box.width);
  const time = $derived(pointer.time ?? range.from + pointer.x * perPixel);
  const isOnStrip = $derived(pointer.y < 0 && scene.alerts.length > 0);

  const yOf = (value: number): number => box.height * Math.min(Math.max((y[1] - value) / (y[1] - y[0]), 0), 1);
  const offset = (bucket: Bucket): number => distanceTo(bucket, time) / perPixel;
  const closestY = ({ line, bucket: [, min, max, mean] }: Reading): number =>
    line.states
      ? (box.height * (lines.indexOf(line) + 0.5)) / lines.length
      : nearest([min, max, mean].map((value) => [yOf(value)]), pointer.y, Infinity)![0]!;
  const middleOf = ({ line, bucket }: Reading): number => slotOf(bucket, line, lines).reduce((from, to) => (from + to) / 2);
  const distance = (one: Reading): number =>
    one.line.per ? Math.abs(middleOf(one) - time) : 4 * offset(one.bucket) + Math.abs(closestY(one) - pointer.y);
  const byDistance = (a: Reading, b: Reading) => distance(a) - distance(b);
  const heldBy = ({ buckets, per }: Line) => (per ? barAt(buckets, time) : heldAt(buckets, time, pointer.time === undefined ? SNAP * perPixel : 0));

  const target = $derived.by(() => {
    if (isOnStrip) return undefined;
    const near = lines.flatMap((line) =>
      (line.isHeld ? [heldBy(line)] : line.buckets).flatMap((bucket) => (bucket && offset(bucket) <= REACH ? { line, bucket } : [])),
    );
    const least = near.reduce((min, { line, bucket }) => (line.isHeld ? min : Math.min(min, offset(bucket))), REACH);
    return near.filter(({ bucket }) => offset(bucket) <= least + SNAP).sort(byDistance)[0];
  });
  const moment = $derived(target?.line.per ? middleOf(target) : target ? Math.min(Math.max(time, target.bucket[0]), endOf(target.bucket)) : time);
  const rows = $derived(
    lines.flatMap((line) => {
      const bucket = target && (line.isHeld ? heldBy(line) : nearest(line.buckets, moment, (REACH / 4) * perPixel));
      return bucket ? { line, bucket } : [];
    }).sort(byDistance),
  );
  const byPosition = (a: Reading, b: Reading) => (a.line.states ? closestY(a) - closestY(b) : b.bucket[3] - a.bucket[3]);
  const heading = $derived.by(() => {
    const { per } = lines[0]!;
    if (per) return `${periodLabel(time, per)}: increase per ${per}`;
    if (!target?.line.isHeld) return bucketLabel(axis, target?.bucket[0] ?? Math.floor(time / step) * step, step);
    const [start] = target.bucket;
    return `${lengthLabel(axis, endOf(target.bucket) - start)} from ${axis.label(start)}`;
  });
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

{#snippet row(line: Line, note: string, value: string, isTarget = false, colour = colourOf(line.index))}
  <p class={["row", { target: isTarget }]}>
    <i style:background={colour}></i><span>{line.title}</span> <small>{note}</small> <b>{value}</b>
  </p>
{/snippet}

{#if target && !target.line.states}
  <i
    class="dot"
    style:left="{box.left + Math.max(moment - range.from, 0) / perPixel}px"
    style:top="{box.top + closestY(target)}px"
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
  <small>{heading}</small>
  {#each rows.slice(0, ROWS_MAX).sort(byPosition) as { line, bucket }, i (i)}
    {const [start, min, max, mean] = $derived(bucket)}
    {#if line.states}
      {const { fill } = $derived(stateColours(line.states)[mean]!)}
      {@render row(line, lengthLabel(axis, weightOf(bucket)), line.states[mean]!.name, line === target?.line, fill)}
    {:else if line.per}
      {const remark = $derived(line.remarks!.get(start)?.text)}
      {@render row(line, line === target?.line ? "" : (remark?.match(/Incomplete|Estimated/)?.[0] ?? ""), roundedLabel(mean, line.unit), line === target?.line)}
      {#if remark && line === target?.line}<p><small>{remark}</small></p>{/if}
    {:else}
      {const spread = $derived(min < max ? `${roundedLabel(min)} to ${roundedLabel(max)}` : "")}
      {const note = $derived(line.isHeld || start === moment ? spread : `at ${axis.toInput(start)}`)}
      {const value = $derived(min < max ? roundedLabel(mean, line.unit) : valueLabel(Number(min.toPrecision(12)), line.unit))}
      {@render row(line, note, value, line === target?.line)}
    {/if}
  {:else}
    {#if alerts.length === 0}<p>No {isOnStrip ? "alerts" : "readings"}</p>{/if}
  {/each}
  {#each isOnStrip ? [] : target ? [target.line] : lines.slice(0, ROWS_MAX) as line, i (i)}
    {#each Object.entries({ estimate: line.estimates, forecast: line.forecast }) as [name, own] (name)}
      {const point = $derived(nearest(own?.points ?? [], time, HOUR / 2))}
      {#if point}{@render row(line, name, roundedLabel(point[1], line.unit))}{/if}
    {/each}
  {/each}
  {#each alerts.slice(0, ALERTS_MAX) as alert, i (i)}
    <p class="alert">
      <Status state={reasonOf(alert)} />
      {subjectOf(alert, naming)}<br /><small>{textOf(alert, naming)}</small>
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
    flex: none;
    min-width: 3.6em;
    max-width: 200px;
    overflow: hidden;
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
