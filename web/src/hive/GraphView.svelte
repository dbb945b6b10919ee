<!--
  GraphView.svelte: the zoomable canvas. Particles have a canvas of their own, so
  animation does not redraw the nodes. Screen readers get a list box.
-->
<script lang="ts">
  import { onDestroy } from "svelte";
  import { MediaQuery } from "svelte/reactivity";
  import { LOOKS } from "../states";
  import { theme } from "../theme.svelte";
  import type { Graph } from "./graph";
  import { arrange, fit, nearest, panned, zoomed, type Camera, type Point } from "./layout";
  import { TRAVEL_MS, emit, paintGraph, paintParticles, readPalette, type Palette, type Particle, type Scene } from "./paint";

  interface Props {
    graph: Graph;
    selected: number;
    select: (id: string | null) => void;
    isPaused: boolean;
    pause: () => void;
  }
  let { graph, selected, select, isPaused, pause }: Props = $props();

  const ZOOM_STEP = 1.5;
  const PAN_STEP = 60;
  const ARROWS: Record<string, Point> = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
  const reducedMotion = new MediaQuery("(prefers-reduced-motion: reduce)");

  let graphCanvas: HTMLCanvasElement;
  let particleCanvas: HTMLCanvasElement;
  let width = $state(0);
  let height = $state(0);
  /** Undefined while the whole graph is fitted. */
  let moved = $state.raw<Camera>();
  let palette = $state.raw<Palette>({});

  const total = $derived(graph.vertices.length);
  const layout = $derived(arrange(total, Math.min(Math.max(width / (height || 1), 1), 1.6)));
  const camera = $derived(moved ?? fit(layout, width, height));
  const scene = $derived<Scene>({ graph, layout, camera, width, height, selected, palette });
  const current = $derived(graph.vertices[selected]!);

  let particles: Particle[] = [];
  let drawn: Scene | undefined;
  let request = 0;

  function draw(now: number): void {
    if (drawn && drawn.graph !== graph) particles = particles.concat(emit(drawn.graph, graph, now));
    particles = isPaused || reducedMotion.current ? [] : particles.filter(({ start }) => now < start + TRAVEL_MS);
    if (drawn !== scene) paintGraph(graphCanvas, scene);
    drawn = scene;
    paintParticles(particleCanvas, scene, particles, now);
    request = particles.length > 0 ? requestAnimationFrame(draw) : 0;
  }

  $effect(() => {
    void theme.current;
    palette = readPalette(graphCanvas);
  });
  $effect(() => {
    void scene;
    request ||= requestAnimationFrame(draw);
  });
  onDestroy(() => cancelAnimationFrame(request));

  function centre(index: number, factor: number): void {
    const [x, y] = layout.points[index]!;
    moved = zoomed({ x, y, zoom: camera.zoom }, factor, [0, 0]);
  }

  function reveal(index: number): void {
    select(graph.vertices[index]!.id);
    if (moved) centre(index, 1);
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const arrow = ARROWS[event.key];
    if (arrow && event.shiftKey) moved = panned(camera, PAN_STEP * arrow[0], PAN_STEP * arrow[1]);
    else if (arrow) reveal((selected + total + arrow[0] + arrow[1]) % total);
    else if (event.key === "Home") reveal(0);
    else if (event.key === "End") reveal(total - 1);
    else if (event.key === "Escape") select(null);
    else if (event.key === "+" || event.key === "=") centre(selected, ZOOM_STEP);
    else if (event.key === "-") centre(selected, 1 / ZOOM_STEP);
    else if (event.key === "0") moved = undefined;
    else if (event.key === " ") pause();
    else return;
    event.preventDefault();
  }

  /** From the centre of the canvas, in px. */
  function offsetOf(event: MouseEvent): Point {
    const box = graphCanvas.getBoundingClientRect();
    return [event.clientX - box.left - width / 2, event.clientY - box.top - height / 2];
  }

  function onwheel(event: WheelEvent): void {
    event.preventDefault();
    const pixels = event.deltaY * (event.deltaMode === WheelEvent.DOM_DELTA_LINE ? 16 : 1);
    // A pinch on a touchpad arrives as small wheel steps with Ctrl.
    moved = zoomed(camera, 2 ** (-pixels / (event.ctrlKey ? 60 : 300)), offsetOf(event));
  }

  let pointers: { id: number; at: Point }[] = [];
  let isDragging = false;
  const distance = (a: Point, b: Point): number => Math.hypot(a[0] - b[0], a[1] - b[1]);

  function onpointerdown(event: PointerEvent): void {
    if (event.button !== 0) return;
    if (pointers.length === 0) isDragging = false;
    pointers.push({ id: event.pointerId, at: offsetOf(event) });
    graphCanvas.setPointerCapture(event.pointerId);
  }

  function onpointermove(event: PointerEvent): void {
    const own = pointers.find(({ id }) => id === event.pointerId);
    if (!own) return;
    const to = offsetOf(event);
    isDragging ||= distance(own.at, to) >= 4;
    if (!isDragging) return;
    const other = pointers.find((one) => one !== own)?.at;
    moved = other
      ? zoomed(camera, distance(to, other) / Math.max(distance(own.at, other), 1), other)
      : panned(camera, own.at[0] - to[0], own.at[1] - to[1]);
    own.at = to;
  }

  function release(event: PointerEvent): void {
    pointers = pointers.filter(({ id }) => id !== event.pointerId);
  }

  function onclick(event: MouseEvent): void {
    const { x, y } = panned(camera, ...offsetOf(event));
    const found = nearest(layout, x, y);
    if (!isDragging && found.distance < layout.pitch / 2) select(graph.vertices[found.index]!.id);
  }

  function search(text: string): void {
    const wanted = text.trim().toLowerCase();
    let index = graph.vertices.findIndex(({ label }) => label.toLowerCase() === wanted);
    if (index < 0) index = graph.vertices.findIndex(({ name }) => name.toLowerCase().includes(wanted));
    if (wanted !== "" && index >= 0) reveal(index);
  }
</script>

<div class="bar">
  <input class="field" type="search" placeholder="Find a node" aria-label="Find a node" oninput={(event) => search(event.currentTarget.value)} />
  <button class="quiet" aria-label="Zoom out" onclick={() => centre(selected, 1 / ZOOM_STEP)}>−</button>
  <span class="zoom">{camera.zoom.toFixed(1)}×</span>
  <button class="quiet" aria-label="Zoom in" onclick={() => centre(selected, ZOOM_STEP)}>+</button>
  <button class="quiet" onclick={() => (moved = undefined)}>Fit</button>
  <button class="quiet" aria-pressed={isPaused} onclick={pause}>Pause</button>
</div>
<div
  class="graph"
  role="listbox"
  tabindex="0"
  aria-label="Nodes"
  aria-activedescendant="selected-node"
  data-camera="{camera.x} {camera.y} {camera.zoom}"
  style:touch-action={moved ? "none" : "pan-y"}
  bind:clientWidth={width}
  bind:clientHeight={height}
  {onkeydown}
  {onwheel}
  {onpointerdown}
  {onpointermove}
  onpointerup={release}
  onpointercancel={release}
  {onclick}
>
  <canvas class="particles" aria-hidden="true" bind:this={particleCanvas}></canvas>
  <canvas class="nodes" aria-hidden="true" bind:this={graphCanvas}></canvas>
  <div id="selected-node" class="unseen" role="option" aria-selected="true" aria-posinset={selected + 1} aria-setsize={total}>
    {current.name}, {LOOKS[current.state].label}
  </div>
</div>

<style>
  .bar {
    display: flex;
    align-items: center;
  }
  input {
    width: 160px;
    margin-right: auto;
  }
  .zoom {
    flex: none;
  }
  .graph {
    position: relative;
    flex: 1;
    min-height: 220px;
    user-select: none;
    cursor: grab;
  }
  canvas {
    position: absolute;
    width: 100%;
    height: 100%;
  }
  @media (max-width: 900px) {
    .graph {
      min-height: 340px;
    }
  }
</style>
