<!--
  Curves.svelte: the whole fleet and each reading over the same time, with one
  cursor through all; or the same numbers as a table.
-->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { count, lasted, wallClock } from "../words";
  import { STEP, stepOf } from "./history";
  import { memory } from "./memory.svelte";
  import { readings, rows, spanOf, summaries, valueAt, type Panel } from "./panels";
  import Plot from "./Plot.svelte";
  import Sign from "./Sign.svelte";

  interface Props {
    isLive: boolean;
    /** Buttons to go elsewhere. */
    views: Snippet;
  }
  let { isLive, views }: Props = $props();

  /** Steps back from the newest one. */
  let back = $state(0);
  let isTable = $state(false);

  const marks = $derived(memory.groups.flatMap((group) => group.marks));
  const valued = $derived(marks.filter(({ value }) => value !== undefined));
  const span = $derived(spanOf(memory, valued.slice(0, 60)));
  const panels = $derived([...summaries(memory, span), ...readings(memory, valued, span)]);
  const cursor = $derived(Math.max(span - back, 0));
  const time = $derived((stepOf(memory.time) - back) * STEP);
  /** Round times before the newest step, in steps. */
  const ticks = $derived.by(() => {
    const each = [3, 6, 12, 24, 36].find((one) => span / one <= 5) ?? 60;
    return Array.from({ length: Math.floor(span / each) + 1 }, (_, i) => i * each);
  });

  const clock = (at: number): string => {
    const seconds = String(Math.floor(at / 1000) % 60).padStart(2, "0");
    return `${wallClock(at)}:${seconds}`;
  };

  function text(panel: Panel): string {
    const value = valueAt(panel, cursor);
    return Number.isNaN(value) ? "–" : panel.say(value);
  }

  function follow(event: PointerEvent): void {
    const box = (event.currentTarget as Element).querySelector("svg")!.getBoundingClientRect();
    const share = Math.min(Math.max((event.clientX - box.left) / box.width, 0), 1);
    back = Math.round((1 - share) * span);
  }

  /** With names quoted, as they may have commas. */
  function save(): void {
    const quoted = (one: string): string => `"${one.replaceAll('"', '""')}"`;
    const plain = (one: string): string => one.replaceAll(",", "").replace("−", "-");
    const lines = [
      ["time", ...panels.map(({ name, header }) => quoted(header ?? name))],
      ...rows(panels, memory.time, span).map(([at, texts]) => [
        new Date(at).toISOString(),
        ...texts.map(plain),
      ]),
    ];
    const link = document.createElement("a");
    link.href = URL.createObjectURL(new Blob([lines.map((line) => `${line.join(",")}\n`).join("")]));
    link.download = "fleet.csv";
    link.click();
    URL.revokeObjectURL(link.href);
  }
</script>

<div class="curves" class:past={!isLive}>
  <div class="bar">
    <label>
      <b>At {clock(time)}</b>
      <input
        type="range"
        min="0"
        max={span}
        value={cursor}
        oninput={(event) => (back = span - event.currentTarget.valueAsNumber)}
        aria-valuetext="{lasted((back * STEP) / 1000)} ago"
      />
      <span>
        {back === 0 && isLive ? "now" : `${lasted((back * STEP) / 1000)} ago`}; move the pointer,
        or press the arrow keys
      </span>
    </label>
    <button class="quiet" aria-pressed={isTable} onclick={() => (isTable = !isTable)}>Table</button>
    <button class="quiet" onclick={save}>Save as CSV</button>
    {@render views()}
  </div>
  {#if isTable}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
    <div class="table" tabindex="0" role="region" aria-label="Chart data">
      <table>
        <thead>
          <tr>
            <th scope="col">Time</th>
            {#each panels as { id, name } (id)}<th scope="col">{name}</th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each rows(panels, memory.time, span) as [at, texts] (at)}
            <tr>
              <th scope="row">{clock(at)}</th>
              {#each texts as one, i (i)}<td>{one}</td>{/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  {:else}
    <ul>
      {#each panels as panel (panel.id)}
        <li>
          <h2>
            <b>{panel.name}</b> <span class="note">{panel.note}</span>
            <span class="value">
              {#each panel.parts ?? [] as [state, counts] (state)}
                {#if counts[cursor]}<Sign {state} /> {count(counts[cursor])}{/if}
              {:else}
                {text(panel)}
              {/each}
            </span>
          </h2>
          <div class="place" onpointermove={follow} role="presentation">
            <Plot {panel} isLarge />
            <div class="over"><div class="cursor" style:left="{(cursor / span) * 100}%"></div></div>
          </div>
          <p class="axis" aria-hidden="true">
            {#each ticks as tick (tick)}
              <span style:left="{(1 - tick / span) * 100}%">
                {tick === 0 ? (isLive ? "now" : wallClock(memory.time)) : `−${lasted((tick * STEP) / 1000)}`}
              </span>
            {/each}
          </p>
        </li>
      {/each}
    </ul>
    {#if valued.length > 60}
      <p class="note">{count(valued.length - 60)} more readings are on the map.</p>
    {/if}
  {/if}
</div>

<style>
  .curves {
    display: flex;
    flex-direction: column;
    height: 100%;
  }
  .past {
    filter: grayscale(1);
  }
  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    margin-bottom: 16px;
  }
  label {
    display: flex;
    flex: 1;
    align-items: center;
    gap: 12px;
    min-width: 0;
  }
  label b {
    font-size: 20px;
    font-weight: 600;
    white-space: nowrap;
  }
  label span {
    flex: 1;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
    color: var(--ink2);
  }
  input {
    width: 120px;
    accent-color: var(--ink);
  }
  ul {
    display: grid;
    flex: 1;
    grid-template-columns: repeat(2, minmax(0, 1fr));
    grid-auto-rows: minmax(132px, 1fr);
    gap: 16px 36px;
    min-height: 0;
    overflow: hidden auto;
  }
  li {
    display: flex;
    flex-direction: column;
    min-height: 0;
  }
  h2 {
    display: flex;
    align-items: baseline;
    gap: 8px;
    margin-bottom: 6px;
    white-space: nowrap;
  }
  h2 b {
    overflow: hidden;
    text-overflow: ellipsis;
    font-weight: 600;
  }
  .note {
    flex: 1;
    overflow: hidden;
    text-overflow: ellipsis;
    color: var(--ink3);
  }
  .value {
    display: flex;
    align-items: center;
    gap: 6px;
    font-size: 20px;
    font-weight: 600;
  }
  .place {
    cursor: crosshair;
    position: relative;
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .over {
    position: absolute;
    inset: 0 0 0 48px;
    pointer-events: none;
  }
  .cursor {
    position: absolute;
    inset-block: 0;
    width: 1px;
    margin-left: -1px;
    background: var(--ink);
  }
  .axis {
    position: relative;
    height: 16px;
    margin-left: 48px;
    font-size: 12px;
    line-height: 16px;
    color: var(--ink3);
  }
  .axis span {
    position: absolute;
    transform: translateX(-50%);
  }
  .axis span:first-child {
    transform: translateX(-100%);
  }
  .table {
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
  table {
    border-collapse: collapse;
  }
  th,
  td {
    height: 28px;
    padding: 0 24px 0 0;
    border-bottom: 1px solid var(--line);
    text-align: right;
    font-weight: 400;
    white-space: nowrap;
  }
  thead th {
    position: sticky;
    top: 0;
    color: var(--ink2);
    background: var(--bg);
  }
  @media (max-width: 700px) {
    .curves {
      height: auto;
    }
    label {
      flex: 1 0 100%;
    }
    ul {
      grid-template-columns: minmax(0, 1fr);
      overflow: visible;
    }
  }
</style>
