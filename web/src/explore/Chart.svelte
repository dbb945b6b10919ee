<!-- Chart.svelte: one chart, with a shared cursor, a tooltip and drag to zoom. -->
<script lang="ts">
  import { onDestroy, untrack, type Snippet } from "svelte";
  import type uPlot from "uplot";
  import { zone } from "../zone.svelte";
  import { colourOf, limitLabel, roundedLabel, stateColours } from "./appearance";
  import { endOf, nearest } from "./lines";
  import { alertsOf, type Plotted } from "./loader.svelte";
  import { limitsOf, type Panel } from "./panels";
  import { periodLabel } from "./periods";
  import { createPlot, fixedHeight, layersOf, type Scene } from "./plot";
  import { opacityOf } from "./plot_marks";
  import ScaleControl from "./ScaleControl.svelte";
  import { unique, type Range } from "./series";
  import { timeAt } from "./time";
  import Tooltip from "./Tooltip.svelte";
  import type { yRange } from "./y_range";

  interface Props extends Pick<Scene, "range" | "gutter" | "hasBands" | "focus"> {
    data: Plotted;
    panel: Panel;
    vertical: ReturnType<typeof yRange>;
    hasLabels: boolean;
    /** The shared legend is directly below. */
    isAlone: boolean;
    /** A fraction of the range, so that it stays under the pointer when the range changes. */
    cursor: number | undefined;
    onzoom: ((range: Range) => void) | undefined;
    onscale: (scale: string) => void;
    children: Snippet;
  }
  let { data, panel, range, vertical, gutter, hasBands, hasLabels, isAlone, focus, cursor = $bindable(), onzoom, onscale, children }: Props =
    $props();

  /** Pixels from the top left corner of the plot. The keyboard selects an exact time. */
  type Point = { x: number; y: number; time?: number };
  /** Pixels; a shorter drag is a click. */
  const DRAG_MIN = 6;
  const KEYS_MAX = 5;
  const id = $props.id();
  let element: HTMLElement;
  let width = $state(0);
  let height = $state(0);
  let plot = $state.raw<uPlot>();
  let pointer = $state.raw<Point>();
  let anchor = $state.raw<Point>();
  let drawn: Scene;
  const { lines, title } = $derived(panel);
  const { step, source } = $derived(data);
  const { per } = $derived(lines[0]!);
  const isRough = $derived(lines.some(({ remarks }) => [...(remarks?.values() ?? [])].some((one) => one.isPartial || one.isEstimate)));
  const cursorTime = $derived(Math.round(timeAt(range, cursor ?? 0.5)));
  const buckets = $derived(lines.flatMap((line) => line.buckets));
  const { scale, range: y, clipped } = $derived(vertical);
  const alerts = $derived(alertsOf(data, lines));
  const scene = $derived({ lines, alerts, axis: source.axis, naming: source.naming, range, step, y, gutter, hasBands, focus });
  const fixed = $derived(fixedHeight(scene, hasLabels));
  /** The meaning of the colours, where neither the title nor the legend gives it. */
  const keys = $derived.by(() => {
    const { states = [] } = lines[0]!;
    if (lines.length === 1) return stateColours(states).map(({ fill }, i) => [fill, states[i]!.name]);
    return isAlone || fixed ? [] : lines.map((line) => [colourOf(line.index), line.title]);
  });
  const content = $derived(layersOf(lines, range, step));
  const layout = $derived(JSON.stringify([content.layers, zone.name, source.axis.title, hasLabels, gutter, fixed]));
  /** A clearly vertical drag selects values, and any other selects times. */
  const drag = $derived.by(() => {
    if (!anchor || !pointer) return undefined;
    const along = !fixed && Math.abs(pointer.y - anchor.y) > 2 * Math.abs(pointer.x - anchor.x) ? "y" : "x";
    const size = Math.abs(pointer[along] - anchor[along]);
    return size < DRAG_MIN ? undefined : { along, start: Math.min(pointer[along], anchor[along]), size };
  });

  $effect(() => {
    void layout;
    const created = untrack(() => {
      drawn = scene;
      return createPlot(element, content.layers, hasLabels, () => drawn);
    });
    plot = created;
    Object.assign(element, { plot: created }); // for tests and benchmarks
    return () => created.destroy();
  });
  $effect(() => {
    drawn = scene;
    plot?.series.slice(1).forEach((series, i) => (series.alpha = opacityOf(content.layers[Math.floor(i / 3)]!, drawn)));
    plot?.setData(content.data);
  });
  $effect(() => {
    if (plot && width > 0 && (plot.width !== width || plot.height !== height)) {
      plot.setSize({ width, height });
    }
  });

  const clamp = (value: number, max: number): number => Math.min(Math.max(value, 0), max);

  function leave(): void {
    if (pointer) anchor = pointer = cursor = undefined;
  }
  // A chart that is removed under the pointer receives no pointerleave.
  onDestroy(leave);

  function move({ clientX, clientY }: PointerEvent): void {
    const box = plot!.over.getBoundingClientRect();
    pointer = { x: clamp(clientX - box.left, box.width), y: Math.min(clientY - box.top, box.height) };
    cursor = pointer.x / box.width;
  }

  function press(event: PointerEvent): void {
    move(event);
    if (event.button !== 0 || !onzoom) return;
    anchor = pointer;
    element.setPointerCapture(event.pointerId);
  }

  function release(): void {
    const done = drag;
    anchor = undefined;
    if (!done) return;
    leave();
    const [from, to] = [done.start, done.start + done.size].map((at) => plot!.posToVal(at, done.along)) as [number, number];
    if (done.along === "x") return onzoom?.({ from, to });
    const places = clamp(2 - Math.floor(Math.log10(from - to)), 100);
    onscale([to, from].map((value) => Number(value.toFixed(places))).join(".."));
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key === "Escape") leave();
    const steps = { ArrowLeft: -1, ArrowRight: 1, Home: -Infinity, End: Infinity }[event.key];
    if (!steps || event.altKey || buckets.length === 0) return;
    event.preventDefault();
    const times = unique(buckets.map((bucket) => (per ? (bucket[0] + endOf(bucket)) / 2 : bucket[0]))).sort((a, b) => a - b);
    const current = times.indexOf(nearest(times.map((time) => [time]), timeAt(range, cursor ?? 0.5), Infinity)![0]!);
    const time = times[clamp(current + steps * (event.shiftKey ? 20 : 1), times.length - 1)]!;
    cursor = (time - range.from) / (range.to - range.from);
    pointer = { x: cursor * plot!.over.offsetWidth, y: plot!.over.offsetHeight / 2, time };
  }

  /** The cursor line, or the dragged area. */
  function selection({ over }: uPlot, fraction: number): [number, number, number, number] {
    const { offsetLeft: left, offsetTop: top, offsetWidth, offsetHeight } = over;
    if (drag?.along === "y") return [left, top + drag.start, offsetWidth, drag.size];
    return [left + (drag?.start ?? fraction * offsetWidth), top, drag?.size ?? 0, offsetHeight];
  }
</script>

<!-- A tooltip that a tap opened stays until the next tap or scroll. -->
<svelte:window onpointerdowncapture={leave} onscrollcapture={leave} />

<figure aria-label={title} style:flex={fixed ? "none" : `1 0 ${hasLabels ? 172 : 140}px`}>
  <figcaption>
    <b>{title}</b>
    {#each keys.length <= KEYS_MAX ? keys : [] as [colour, name], i (i)}<span class="key" style:--key={colour}>{name}</span>{/each}
    <small>
      {#if per}Increase per {per}{isRough ? ". Pale: incomplete or estimated" : ""}{/if}
      {#if clipped.some((value) => value !== undefined)}Clipped:{/if}
      {#if clipped[0] !== undefined}▼ to {roundedLabel(clipped[0])}{/if}
      {#if clipped[1] !== undefined}▲ to {roundedLabel(clipped[1])}{/if}
      {limitsOf(lines)
        .flatMap((limit) => (limit.value < y[0] || limit.value > y[1] ? `Rule ${limitLabel(limit, lines[0]!.unit)}` : []))
        .join(", ")}
    </small>
    <span>
      {#if onzoom && !fixed}<ScaleControl {scale} {onscale} />{/if}
      {@render children()}
    </span>
  </figcaption>
  <div
    class="chart"
    style:flex={fixed && `0 0 ${fixed}px`}
    role="slider"
    tabindex="0"
    aria-label="Cursor in the chart of {title}"
    aria-valuenow={Math.round(100 * clamp(cursor ?? 0.5, 1))}
    aria-valuetext={per ? periodLabel(cursorTime, per) : source.axis.label(cursorTime)}
    aria-describedby={pointer && id}
    bind:this={element}
    bind:clientWidth={width}
    bind:clientHeight={height}
    onpointerdown={press}
    onpointermove={move}
    onpointerup={release}
    onpointercancel={leave}
    onpointerleave={({ pointerType }) => pointerType === "mouse" && leave()}
    onblur={leave}
    {onkeydown}
  >
    {#if plot && cursor !== undefined}
      {const [left, top, across, down] = $derived(selection(plot, cursor))}
      <i style:left="{left}px" style:top="{top}px" style:width="{across}px" style:height="{down}px"></i>
    {/if}
  </div>
  {#if plot && pointer && !drag}<Tooltip {id} {scene} area={plot.over} {pointer} />{/if}
</figure>

<style>
  figure {
    display: flex;
    flex-direction: column;
    margin: 0;
  }
  figcaption,
  span {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 6px;
    overflow-wrap: anywhere;
  }
  b {
    font-weight: 600;
  }
  small,
  span {
    font-size: 12px;
    color: var(--ink2);
  }
  small {
    margin: 0 auto 0 6px;
  }
  .key::before {
    content: "";
    margin-left: 6px;
    border: 5px solid var(--key);
    border-radius: 3px;
  }
  .chart {
    flex: 1 0 110px;
    position: relative;
    overflow: hidden;
    cursor: crosshair;
    user-select: none;
    touch-action: pan-y;
  }
  .chart :global(.uplot),
  i {
    position: absolute;
  }
  i {
    border-left: 1px solid var(--ink3);
    background: var(--band);
  }
  @media (max-width: 900px) {
    .chart {
      flex-basis: 200px;
    }
  }
</style>
