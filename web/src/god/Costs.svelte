<!--
  Costs.svelte: how many nodes compress worse than usual, in both worlds, with what
  was done to them and a slider to go elsewhere.
-->
<script lang="ts">
  import Seek from "../marks/Seek.svelte";
  import { count, decimal } from "../words";
  import { BEGIN, END, RATE, timeOf } from "./run";
  import { deedsOf } from "./deeds";
  import type { World, Worlds } from "./worlds.svelte";

  let { worlds, deeds }: { worlds: Worlds; deeds: string } = $props();

  const { playback } = $derived(worlds);
  let width = $state(0);
  let height = $state(0);
  const x = (time: number): number => ((time - BEGIN) / (END - BEGIN)) * width;

  /** Corners where the number changes. */
  function trace({ scenes }: World, known: number): { path: string; most: number } {
    let before = scenes[0]?.costly ?? 0;
    let most = before;
    let path = `M0 ${before}`;
    for (let i = 1; i <= known; i++) {
      const { costly } = scenes[i]!;
      if (costly !== before) path += `H${i - 1}L${i} ${costly}`;
      most = Math.max(most, costly);
      before = costly;
    }
    return { path: `${path}H${known}`, most };
  }
  const talking = $derived(trace(worlds.talking, playback.known));
  const silent = $derived(trace(worlds.silent, playback.known));
  const most = $derived(Math.max(talking.most, silent.most, 1));
  const ends = $derived.by(() => {
    const [one, other] = worlds.at(playback.known) ?? [];
    if (!one || !other) return [];
    // The silent world costs more; two texts need their room.
    const y = (costly: number): number => height - (costly / most) * (height - 4);
    const high = Math.min(Math.max(y(other.costly) + 4, 10), height - 18);
    const low = Math.min(Math.max(y(one.costly) + 4, high + 14), height - 4);
    return [
      { text: `with sharing: ${count(one.costly)}`, y: low },
      { text: `without: ${count(other.costly)}`, y: high },
    ];
  });
  const end = $derived(x(timeOf(playback.known)));
  const now = $derived(timeOf(Math.min(playback.position, playback.known)));
  const seconds = Array.from({ length: (END - BEGIN) / 5 }, (_, i) => Math.ceil(BEGIN / 5) * 5 + 5 * i);
</script>

<div class="costs" bind:clientWidth={width} bind:clientHeight={height}>
  <svg {width} height={height + 18} aria-hidden="true">
    <path class="base" d="M0 {height + 0.5}H{width}" />
    <g transform="translate(0 {height}) scale({width / ((END - BEGIN) * RATE)} {-(height - 4) / most})">
      <path class="silent" d={silent.path} />
      <path class="talking" d={talking.path} />
    </g>
    {#each ends as { text, y } (text)}
      <text x={Math.min(end + 6, width - 112)} {y}>{text}</text>
    {/each}
    {#each deedsOf(deeds) as { time }, i (i)}
      <path class="deed" d="M{x(time)} {height - 6}V{height + 4}" />
    {/each}
    <path class="now" d="M{x(now)} 0V{height}" />
    {#each seconds as time (time)}
      <text class="time" x={Math.max(x(time), 12)} y={height + 14} text-anchor="middle">{time} s</text>
    {/each}
  </svg>
  <Seek {playback} label="Time in the run" text="{decimal(now, 1)} seconds" />
</div>

<style>
  .costs {
    position: relative;
    height: clamp(54px, 100dvh - 790px, 140px);
    margin-bottom: 18px;
  }
  path {
    fill: none;
    stroke: var(--ink);
    vector-effect: non-scaling-stroke;
  }
  .base {
    stroke: var(--border);
  }
  .talking {
    stroke-width: 1.5;
  }
  .silent {
    stroke: var(--panicked);
    stroke-width: 1.5;
  }
  .now {
    stroke-dasharray: 2 2;
  }
  text {
    font-size: 12px;
    fill: var(--ink);
  }
  .time {
    fill: var(--ink3);
  }
</style>
