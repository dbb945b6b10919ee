<!-- Toolbar.svelte: the time range, chart options and export. -->
<script lang="ts">
  import type { Download, Range } from "./series";
  import { LIMITS, PRESETS, wallTime } from "./time";
  import type { Option, View } from "./view";

  interface Props {
    view: View;
    range: Range | undefined;
    downloads: Download[];
    isFile: boolean;
    onchange: (change: Partial<View>) => void;
    onzoom: (range: Range) => void;
  }
  const { view, range, downloads, isFile, onchange, onzoom }: Props = $props();

  /** The new ends, as fractions of the current range. */
  const MOVES = [
    ["Earlier", "←", -0.5, 0.5],
    ["Zoom out", "−", -0.5, 1.5],
    ["Zoom in", "+", 0.25, 0.75],
    ["Later", "→", 0.5, 1.5],
  ] as const;
  const ENDS = [
    ["from", "From"],
    ["to", "To"],
  ] as const;

  /** The ends while they are edited, which live data must not overwrite. */
  let draft = $state<Record<keyof Range, string>>();
  let isEdited = $state(false);
  let isInvalid = $state(false);
  const text = (time?: number) =>
    time === undefined ? "" : wallTime(time, view.local).slice(0, 19).replace("T", " ");
  const ends = $derived(draft ?? { from: text(range?.from), to: text(range?.to) });
  const chosen = $derived(JSON.stringify([view.range, view.local]));

  $effect(() => {
    void chosen;
    draft = undefined;
    isEdited = isInvalid = false;
  });

  function parse(input: string): number {
    const [, date, time] = /^(\d{4}-\d\d-\d\d)(?:[ T]([\d:.]+))?$/.exec(input.trim()) ?? [];
    return date ? Date.parse(`${date}T${time ?? "00:00"}${view.local ? "" : "Z"}`) : NaN;
  }

  function apply(event: Event): void {
    event.preventDefault();
    const [from, to] = [parse(ends.from), parse(ends.to)];
    isInvalid = !(LIMITS.from <= from && from < to && to <= LIMITS.to);
    if (!isInvalid) onchange({ range: { from, to } });
  }

  function move(start: number, end: number): void {
    const { from, to } = typeof view.range === "string" ? range! : view.range;
    onzoom({ from: from + start * (to - from), to: from + end * (to - from) });
  }

  function save({ name, content }: Download): void {
    const href = typeof content === "string" ? content : URL.createObjectURL(content());
    Object.assign(document.createElement("a"), { href, download: name }).click();
    if (href !== content) setTimeout(() => URL.revokeObjectURL(href), 60000);
  }
</script>

{#snippet option(name: Option, label: string)}
  <label>
    <input type="checkbox" checked={view[name]} onchange={() => onchange({ [name]: !view[name] })} />
    {label}
  </label>
{/snippet}

<div>
  <select
    aria-label="Time range"
    value={typeof view.range === "string" ? view.range : ""}
    onchange={({ currentTarget }) => onchange({ range: currentTarget.value })}
  >
    <option value="" disabled>Custom range</option>
    {#each PRESETS as [value, [label]] (value)}<option {value}>{label}</option>{/each}
    <option value="all">All data</option>
  </select>
  <span>
    {#each MOVES as [label, symbol, start, end] (label)}
      <button aria-label={label} title={label} disabled={!range} onclick={() => move(start, end)}>
        {symbol}
      </button>
    {/each}
  </span>
  <form onsubmit={apply} oninput={() => (isEdited = true)}>
    {#each ENDS as [end, label] (end)}
      {#if end === "to"}to{/if}
      <input
        type="text"
        aria-label={label}
        value={ends[end]}
        onfocus={() => (draft = { ...ends })}
        onblur={() => (draft = isEdited ? draft : undefined)}
        oninput={({ currentTarget }) => (draft = { ...ends, [end]: currentTarget.value })}
      />
    {/each}
    {#if isEdited}<button class="framed">Apply</button>{/if}
  </form>
  <select
    aria-label="Time zone"
    value={view.local ? "local" : "utc"}
    onchange={() => onchange({ local: !view.local })}
  >
    <option value="utc">UTC</option>
    <option value="local">Local time</option>
  </select>
  {#if downloads.length > 1}
    <select
      class="export"
      aria-label="Export CSV"
      onchange={({ currentTarget }) => {
        save(downloads[currentTarget.selectedIndex - 1]!);
        currentTarget.selectedIndex = 0;
      }}
    >
      <option>Export CSV</option>
      {#each downloads as { label }, i (i)}<option>{label}</option>{/each}
    </select>
  {:else}
    <button class="framed export" disabled={!downloads[0]} onclick={() => save(downloads[0]!)}>
      Export CSV
    </button>
  {/if}
</div>
{#if isInvalid}
  <p role="alert">Invalid range: expected two times such as 2026-01-31 12:00, the earlier first.</p>
{/if}
<div>
  {#if !isFile}
    {@render option("estimates", "Neighbour estimates (dashed, 95 % interval)")}
    {@render option("forecast", "24 h forecast (dotted, 90 % interval)")}
  {/if}
  {@render option("split", "Separate charts")}
</div>

<style>
  div,
  form,
  label {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 6px;
  }
  label {
    gap: 2px;
    margin-right: 10px;
    color: var(--ink2);
  }
  select {
    appearance: auto;
    max-width: 160px;
    border-color: var(--calm);
    color: var(--ink);
  }
  form input {
    width: 160px;
  }
  .export {
    margin-left: auto;
  }
</style>
