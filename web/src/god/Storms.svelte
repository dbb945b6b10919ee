<!-- Storms.svelte: two worlds with one storm, what came of it, and what to do. -->
<script lang="ts">
  import { address } from "../address.svelte";
  import { frame } from "../frame.svelte";
  import Answer from "../marks/Answer.svelte";
  import PlaybackBar from "../marks/PlaybackBar.svelte";
  import { count, decimal } from "../words";
  import { ifSilent, ifTalking, lastBan, outcome, reached } from "./outcome";
  import Costs from "./Costs.svelte";
  import { CUT_RADIUS, deedsOf } from "./deeds";
  import { LEGEND, LOOKS } from "./looks";
  import Mark from "./Mark.svelte";
  import { BEGIN, command, ROUND, SETTINGS, STORM, RATE, timeOf } from "./run";
  import World from "./World.svelte";
  import type { Worlds } from "./worlds.svelte";

  let { worlds }: { worlds: Worlds } = $props();

  let place = $state({ x: 40, y: 30 });
  const { playback } = $derived(worlds);
  const origin = $derived(worlds.run.mutation ? "mutation" : "planted gene");
  const settings = $derived(SETTINGS.filter(({ key }) => key !== "knowing" || !worlds.run.mutation));
  const scenes = $derived(worlds.at(playback.reading));
  const time = $derived(timeOf(Math.min(playback.reading, playback.known)));
  const deeds = $derived(address.get("deeds") ?? "");
  const isSplit = $derived(
    deedsOf(deeds)
      .filter((one) => one.time <= time && /split|join/.test(one.kind))
      .at(-1)?.kind === "split",
  );

  $effect(() => worlds.reach(playback.reading));
  $effect(() => {
    if (!worlds.isReady || !playback.untouched) return;
    if (matchMedia("(prefers-reduced-motion: reduce)").matches) {
      playback.show((STORM + 2.5 - BEGIN) * RATE);
    } else playback.play();
  });

  function choose(key: string, value: number, usual: number): void {
    address.note("reading", null);
    address.note(key, value === usual ? null : String(value));
  }
  function act(deed: (time: string) => string): void {
    const { run, reading } = worlds.act(deed);
    if (reading !== undefined) address.note("reading", String(reading));
    address.note("deeds", run.deeds);
  }
  let isCopied = $state(false);
  async function copy(text: string): Promise<void> {
    try {
      await navigator.clipboard.writeText(text);
      isCopied = true;
      setTimeout(() => (isCopied = false), 2000);
    } catch {
      // Pages that come by HTTP from another machine may not.
      prompt("Command to reproduce this run:", text);
    }
  }
  function again(): void {
    address.note("reading", null);
    address.note("deeds", null);
    playback.seek(0);
    playback.play();
  }

  const [answers, came] = $derived.by(() => {
    if (!scenes || !worlds.isReady) {
      const lived = `${decimal(worlds.lived, 1)} of ${BEGIN} s`;
      const words = { answer: "Learning the baseline", reason: `${lived}; then the storm starts` };
      return [[words, words], { answer: "Not known yet", reason: "wait for the storm" }];
    }
    return [
      [ifTalking(worlds.talking, scenes[0], time), ifSilent(scenes[1], time)],
      outcome(
        playback.known,
        reached(worlds.talking, playback.known),
        reached(worlds.silent, playback.known),
      ),
    ];
  });

  const banned = $derived(lastBan(worlds.talking, time));
  const healed = $derived(reached(worlds.talking, Math.min(playback.reading, playback.known)));
  const news = $derived.by(() => {
    if (!scenes || scenes[0].covered === 0) return "";
    if (healed === undefined) return "The storm has started";
    return `Evolved: ${scenes[0].healed} nodes with sharing, ${scenes[1].healed} without`;
  });
  /** Read aloud, once a second at most. */
  let spoken = $state("");
  $effect(() => {
    const text = news;
    const timer = setTimeout(() => (spoken = text), 1000);
    return () => clearTimeout(timer);
  });

  $effect(() => {
    const { seed, nodes } = worlds.run;
    frame.kind = "Simulated fleet";
    frame.status = "runs the real node code in your browser";
    frame.facts = [
      `storm-cure, seed ${seed}, ${count(nodes)} nodes`,
      `${decimal(worlds.isReady ? time : worlds.lived, 2)} s`,
    ];
    frame.note = worlds.digest
      ? `digest ${worlds.digest.text.slice(0, 8)} at ${decimal(worlds.digest.time, 2)} s`
      : "";
  });
</script>

{#if worlds.fault}
  <h2>Cannot run this simulation</h2>
  <p>{worlds.fault}</p>
{:else}
  <p class="unseen" role="status">{spoken}</p>
  <div class="god">
    <Answer question="With sharing ({origin})" {...answers[0]!} />
    <Answer question="Without sharing ({origin})" {...answers[1]!} />
    <Answer question="Time until 90 % have evolved" {...came} />
    {#if scenes}
      {#each [worlds.talking, worlds.silent] as world, i (i)}
        <World
          name={i === 0 ? "With sharing" : "Without sharing"}
          x={worlds.x}
          y={worlds.y}
          scene={scenes[i]!}
          healings={world.healings}
          {time}
          bind:place
        />
      {/each}
    {/if}
    <div class="panel">
      <h2>Settings</h2>
      {#each settings as { key, name, usual, offered, labels, unit = "" } (key)}
        {const value = $derived(worlds.run[key])}
        <label>
          {name}
          {#if offered.length > 0}
            <select
              {value}
              onchange={(event) => choose(key, Number(event.currentTarget.value), usual)}
            >
              {#each [...new Set([...offered, value])].sort((a, b) => a - b) as one (one)}
                <option value={one}>{labels?.[one] ?? count(one)}{unit && ` ${unit}`}</option>
              {/each}
            </select>
          {:else}
            <input
              type="number"
              min="0"
              max="999999999"
              {value}
              onchange={(event) => choose(key, event.currentTarget.valueAsNumber || 0, usual)}
            />
          {/if}
        </label>
      {/each}
      <h2>Inject a fault</h2>
      <div class="deeds">
        <button
          class="framed placed"
          disabled={!worlds.isReady}
          onclick={() => act((at) => `cut ${at} ${place.x} % ${place.y} % ${CUT_RADIUS} %`)}
          >Cut power</button
        >
        <button
          class="framed"
          disabled={!worlds.isReady}
          onclick={() => act((at) => `${isSplit ? "join" : "split"} ${at}`)}
          >{isSplit ? "Rejoin" : "Split in two"}</button
        >
        <button
          class="framed placed"
          disabled={!worlds.isReady}
          onclick={() => act((at) => `move ${at} ${place.x} % ${place.y} %`)}
          >Move storm</button
        >
        <button
          class="framed"
          disabled={!worlds.isReady}
          onclick={() => act((at) => `liars ${at} 10 %`)}>Add attackers</button
        >
      </div>
      <ul>
        {#if banned}<li>round {Math.floor(banned / ROUND)}: an attacker was banned</li>{/if}
        {#each deedsOf(deeds).reverse() as one, i (i)}
          <li>{one.time} s: {one.name}</li>
        {/each}
      </ul>
    </div>
    <div class="below">
      <ul class="terms" aria-label="Node states">
        {#each LEGEND.filter((state) => LOOKS[state]!.meaning) as state (state)}
          <li><Mark {state} /><span><b>{LOOKS[state]!.name}</b>: {LOOKS[state]!.meaning}</span></li>
        {/each}
      </ul>
      <div class="bar">
        <h2>Nodes that compress over 10 % worse than usual</h2>
        <PlaybackBar {playback}>
          <button class="quiet" onclick={again}>Restart</button>
          <button
            class="quiet"
            disabled={!worlds.digest}
            onclick={() => copy(command(worlds.run, worlds.digest!.time))}
            >{isCopied ? "Copied" : "Copy as command"}</button
          >
        </PlaybackBar>
      </div>
      <Costs {worlds} {deeds} />
    </div>
  </div>
{/if}

<style>
  .god {
    --panicked: light-dark(#d01818, #ff5252);
    --evolved: light-dark(#7a28cc, #c495ff);
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr) minmax(0, 1fr) clamp(224px, 18vw, 260px);
    gap: 16px 24px;
    height: 100%;
  }
  @media (forced-colors: active) {
    .god {
      --panicked: CanvasText;
      --evolved: CanvasText;
    }
  }
  .terms {
    display: flex;
    flex-wrap: wrap;
    gap: 0 16px;
    margin-bottom: 8px;
    font-size: 12px;
    color: var(--ink2);
  }
  .terms li {
    display: grid;
    grid-template-columns: auto 1fr;
    align-items: center;
    gap: 4px;
  }
  .below {
    grid-column: 1 / -1;
    min-width: 0;
  }
  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    margin-bottom: 4px;
  }
  h2 {
    font-weight: 600;
  }
  .panel {
    --row: 32px;
    min-height: 0;
    overflow: hidden auto;
  }
  .panel h2 {
    margin-bottom: 7px;
  }
  .panel label + h2 {
    margin-top: 16px;
  }
  .panel ul {
    color: var(--ink2);
  }
  label {
    display: flex;
    align-items: center;
    justify-content: space-between;
    height: var(--row);
    border-top: 1px solid var(--line);
    color: var(--ink2);
  }
  select,
  input {
    height: calc(var(--row) - 8px);
    border: 1px solid var(--calm);
    border-radius: 6px;
    padding: 0 8px;
    font: inherit;
    text-align: right;
    color: var(--ink);
    background: none;
  }
  input {
    width: 80px;
  }
  .deeds {
    display: grid;
    gap: 8px;
    margin: 2px 2px 12px; /* room for what shows the focus */
  }
  @media (max-height: 799px), (max-width: 700px) {
    .panel {
      --row: 26px;
    }
    .deeds {
      grid-template-columns: 1fr 1fr;
    }
    .deeds button {
      padding: 0;
    }
  }
  @media (max-width: 700px) {
    .god {
      grid-template: none / minmax(0, 1fr) minmax(0, 1fr);
      gap: 16px;
      height: auto;
    }
    .god > :global(section:nth-of-type(3)) {
      order: 1;
      grid-column: 1 / -1;
    }
    .below,
    .panel {
      order: 1;
      grid-column: 1 / -1;
    }
    .panel {
      --row: 36px;
      order: 2;
    }
  }
</style>
