<!-- Chart.svelte: one chart, with a shared cursor and drag to zoom. -->
<script lang="ts">
  import { onDestroy, untrack } from "svelte";
  import type uPlot from "uplot";
  import { createPlot, lanesOf, layersOf, type Scene } from "./plot";
  import { labelOf, type Range } from "./series";
  import { timeAt } from "./time";

  interface Props {
    scene: Scene;
    title: string;
    /** A fraction of the range, so that it stays under the pointer when the range changes. */
    cursor: number | undefined;
    onzoom: (range: Range) => void;
  }
  let { scene, title, cursor = $bindable(), onzoom }: Props = $props();

  /** Pixels; a shorter drag is a click. */
  const DRAG_MIN = 6;
  let element: HTMLElement;
  let width = $state(0);
  let height = $state(0);
  let plot = $state.raw<uPlot>();
  let anchor = $state<number>();
  let drawn: Scene;
  const content = $derived(layersOf(scene));
  const layout = $derived(JSON.stringify([content.layers, scene.isLocal, lanesOf(scene).length]));

  $effect(() => {
    void layout;
    const created = untrack(() => {
      drawn = scene;
      return createPlot(element, content.layers, () => drawn);
    });
    plot = created;
    Object.assign(element, { plot: created }); // for tests and benchmarks
    return () => created.destroy();
  });
  $effect(() => {
    drawn = scene;
    plot?.setData(content.data);
  });
  $effect(() => {
    if (plot && width > 0 && (plot.width !== width || plot.height !== height)) {
      plot.setSize({ width, height });
    }
  });

  // A chart that is removed under the pointer receives no pointerleave.
  onDestroy(() => (cursor = undefined));

  const position = (fraction: number) => plot!.over.offsetLeft + fraction * plot!.over.offsetWidth;

  function move({ clientX }: PointerEvent): number {
    const box = plot!.over.getBoundingClientRect();
    return (cursor = Math.min(Math.max((clientX - box.left) / box.width, 0), 1));
  }

  function press(event: PointerEvent): void {
    if (event.button !== 0) return;
    anchor = move(event);
    element.setPointerCapture(event.pointerId);
  }

  function release(event: PointerEvent): void {
    const [start, end] = [anchor, move(event)];
    anchor = undefined;
    if (start === undefined || Math.abs(position(end) - position(start)) < DRAG_MIN) return;
    cursor = undefined;
    onzoom({ from: timeAt(scene.range, Math.min(start, end)), to: timeAt(scene.range, Math.max(start, end)) });
  }
</script>

<figure>
  <figcaption>{title}</figcaption>
  <div
    class="chart"
    role="img"
    aria-label="Chart of {scene.traces.map(({ series }) => labelOf(series)).join(', ')}"
    bind:this={element}
    bind:clientWidth={width}
    bind:clientHeight={height}
    onpointerdown={press}
    onpointermove={move}
    onpointerup={release}
    onpointercancel={() => (anchor = cursor = undefined)}
    onpointerleave={({ pointerType }) => pointerType === "mouse" && (cursor = undefined)}
  >
    {#if plot && cursor !== undefined}
      {@const [a, b] = [position(cursor), position(anchor ?? cursor)]}
      <i style:left="{Math.min(a, b)}px" style:width="{Math.abs(a - b)}px"></i>
    {/if}
  </div>
</figure>

<style>
  figure {
    flex: 1 0 200px;
    display: flex;
    flex-direction: column;
    margin: 0;
  }
  figure:only-of-type {
    flex-basis: 340px;
  }
  figcaption {
    font-weight: 500;
    overflow-wrap: anywhere;
  }
  .chart {
    flex: 1;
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
    inset-block: 8px 40px;
    border-left: 1px solid var(--ink3);
    background: var(--band);
  }
</style>
