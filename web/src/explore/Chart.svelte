<!-- Chart.svelte: one chart, with a shared cursor and drag to zoom. -->
<script lang="ts">
  import { untrack } from "svelte";
  import type uPlot from "uplot";
  import { createPlot, lanesOf, layersOf, type Scene } from "./plot";
  import { labelOf, type Range } from "./series";

  interface Props {
    scene: Scene;
    title: string;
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

  const position = (time: number) => plot!.over.offsetLeft + plot!.valToPos(time, "x");

  function move({ clientX }: PointerEvent): number {
    const box = plot!.over.getBoundingClientRect();
    return (cursor = plot!.posToVal(Math.min(Math.max(clientX - box.left, 0), box.width), "x"));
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
    onzoom({ from: Math.min(start, end), to: Math.max(start, end) });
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
