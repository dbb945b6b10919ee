<!--
  World.svelte: all nodes of a world at one moment, who healed whom, and the place
  at which something can be done. Arrows move that place, and so does a click.
-->
<script lang="ts">
  import { MediaQuery } from "svelte/reactivity";
  import { theme } from "../theme.svelte";
  import { count } from "../words";
  import { Drawing } from "./drawing";
  import Mark from "./Mark.svelte";
  import { CUT_RADIUS, type Place } from "./deeds";
  import { LEGEND, LOOKS, type Scene } from "./looks";
  import type { Healing } from "./worlds.svelte";

  interface Props {
    name: string;
    x: Int32Array;
    y: Int32Array;
    scene: Scene;
    healings: Healing[];
    time: number;
    place: Place;
  }
  let { name, x, y, scene, healings, time, place = $bindable() }: Props = $props();

  let room = $state({ width: 0, height: 0 });
  /** One line below the world, or two, or five. */
  const legend = $derived(room.width < 220 ? 98 : room.width < 520 ? 44 : 26);
  let canvas = $state<HTMLCanvasElement>();
  const forced = new MediaQuery("(forced-colors: active)");

  const side = $derived(Math.ceil(Math.sqrt(x.length)));
  const scale = Math.min(devicePixelRatio, 2);
  /** Pixels between two nodes: whole ones, so that all marks are alike. */
  const cell = $derived(
    Math.max(Math.floor((Math.min(room.width, room.height - legend) * scale) / side), 2),
  );
  const size = $derived((cell * side) / scale);

  const drawing = $derived.by(() => {
    void [theme.current, forced.current];
    if (!canvas || room.width === 0) return undefined;
    canvas.width = canvas.height = cell * side;
    return new Drawing(canvas, x, y, cell, scale);
  });
  $effect(() => drawing?.draw(scene.states, healings, time));

  const WAYS: Record<string, Place> = {
    ArrowLeft: { x: -1, y: 0 },
    ArrowRight: { x: 1, y: 0 },
    ArrowUp: { x: 0, y: -1 },
    ArrowDown: { x: 0, y: 1 },
  };
  const within = (share: number): number => Math.min(Math.max(Math.round(share), 0), 100);

  function press(event: KeyboardEvent): void {
    const way = WAYS[event.key];
    if (!way) return;
    event.preventDefault();
    event.stopPropagation(); // they step in time elsewhere
    place = { x: within(place.x + 5 * way.x), y: within(place.y + 5 * way.y) };
  }

  function point(event: MouseEvent): void {
    if (event.detail === 0) return; // a key
    const box = canvas!.getBoundingClientRect();
    place = {
      x: within(((event.clientX - box.left) / box.width) * 100),
      y: within(((event.clientY - box.top) / box.height) * 100),
    };
  }
</script>

<div class="world" bind:clientWidth={room.width} bind:clientHeight={room.height}>
  <button
    style:width="{size}px"
    style:height="{size}px"
    aria-label="{name}: position of the next fault, {place.x} % from the left, {place.y} % from the top"
    onkeydown={press}
    onclick={point}
  >
    <canvas bind:this={canvas}></canvas>
    <svg viewBox="0 0 100 100" aria-hidden="true">
      {#if scene.storm.radius > 0}
        <circle
          class="storm"
          cx={scene.storm.x / 655.36}
          cy={scene.storm.y / 655.36}
          r={scene.storm.radius / 655.36}
        />
      {/if}
      <g class="place" transform="translate({place.x} {place.y})">
        <circle r={CUT_RADIUS} />
        <path d="M-2 0H2M0-2V2" />
      </g>
    </svg>
  </button>
  <ul aria-label="Legend: {name}">
    {#each LEGEND.filter((state) => scene.counts[state]! > 0) as state (state)}
      <li data-state={state} title={LOOKS[state]!.meaning}><Mark {state} />{count(scene.counts[state]!)} {LOOKS[state]!.name}</li>
    {/each}
  </ul>
</div>

<style>
  .world {
    display: flex;
    flex-direction: column;
    gap: 8px;
    min-width: 0;
    min-height: 0;
  }
  @media (max-width: 700px) {
    .world {
      height: calc(50vw + 74px);
    }
  }
  button {
    position: relative;
    flex: none;
    padding: 0;
    border: 0;
    border-radius: 0;
    cursor: crosshair;
  }
  button:hover {
    background: none;
  }
  canvas,
  svg {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    overflow: hidden;
  }
  circle,
  path {
    fill: none;
    vector-effect: non-scaling-stroke;
  }
  .storm {
    stroke: var(--panicked);
    opacity: 0.4;
  }
  .place {
    stroke: var(--ink);
    opacity: 0;
  }
  .place circle {
    stroke-dasharray: 4 4;
  }
  button:hover .place,
  button:focus-visible .place,
  :global(.god:has(.placed:hover, .placed:focus-visible)) .place {
    opacity: 1;
  }
  ul {
    display: flex;
    flex-wrap: wrap;
    gap: 0 14px;
    min-height: 18px;
    color: var(--ink2);
  }
  li {
    display: flex;
    align-items: center;
    gap: 6px;
    white-space: nowrap;
  }
</style>
