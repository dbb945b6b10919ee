<!-- Toolbar.svelte: the time range, chart options and export. -->
<script lang="ts">
  import { saveFile } from "../spreadsheet";
  import { zone } from "../zone.svelte";
  import { queryFor } from "./answer";
  import type { Axis } from "./axis";
  import { DRAWINGS, PERS, type Download, type Per, type Range, type Series } from "./series";
  import { LIMITS, PRESETS } from "./time";
  import { checkRange, isRelative, resolveRange, type Ends, type Option, type View } from "./view";

  interface Props {
    view: View;
    /** Those of the view, with their types. */
    series: Series[];
    axis: Axis;
    range: Range | undefined;
    downloads: Download[];
    isFile: boolean;
    onchange: (change: Partial<View>) => void;
    onzoom: (range: Range) => void;
    /** Undefined while there is nothing to export. */
    ontable: ((per: Per) => void) | undefined;
  }
  const { view, series, axis, range, downloads, isFile, onchange, onzoom, ontable }: Props = $props();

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
  let draft = $state<Ends>();
  let isEdited = $state(false);
  let problem = $state("");
  /** On a phone, a button shows the controls of the class `optional`; see Workspace.svelte. */
  let showsOptions = $state(false);
  const ends = $derived(draft ?? { from: shown("from"), to: shown("to") });
  const chosen = $derived(JSON.stringify([view.range, zone.name]));
  const preset = $derived(typeof view.range === "string" ? view.range : "");

  $effect(() => {
    void chosen;
    [draft, isEdited, problem] = [undefined, false, ""];
  });

  function shown(end: keyof Range): string {
    if (typeof view.range !== "string" && isRelative(view.range[end])) return view.range[end];
    return range ? axis.toInput(range[end]) : "";
  }

  /** Relative and invalid times stay as they were typed. */
  function toUrl(text: string): string {
    const time = axis.parse(text, zone.name);
    return !isRelative(text) && Math.abs(time) <= LIMITS.to ? axis.toUrl(time) : text.trim();
  }

  function apply(event: Event): void {
    event.preventDefault();
    const typed = { from: toUrl(ends.from), to: toUrl(ends.to) };
    problem = checkRange(typed, axis);
    if (!problem) onchange({ range: typed });
  }

  function move(start: number, end: number): void {
    const { from, to } = resolveRange(view.range, axis) ?? range!;
    onzoom({ from: from + start * (to - from), to: from + end * (to - from) });
  }

  const save = ({ name, content }: Download): void => saveFile(name, typeof content === "string" ? content : content());
</script>

{#snippet option(name: Option, label: string, also: Partial<View> = {})}
  <label>
    <input type="checkbox" checked={view[name]} onchange={() => onchange({ ...also, [name]: !view[name] })} />
    {label}
  </label>
{/snippet}

<div>
  <select
    aria-label="Time range"
    value={preset}
    onchange={({ currentTarget }) => onchange({ range: currentTarget.value })}
  >
    <option value="" disabled>Custom range</option>
    {#if preset && preset !== "all" && !PRESETS.has(preset)}<option value={preset}>Last {preset}</option>{/if}
    {#each axis.title ? [] : PRESETS as [value, [label]] (value)}<option {value}>{label}</option>{/each}
    <option value="all">All data</option>
  </select>
  <span>
    {#each MOVES as [label, symbol, start, end] (label)}
      <button aria-label={label} title={label} disabled={!range} onclick={() => move(start, end)}>
        {symbol}
      </button>
    {/each}
  </span>
  <button class="framed export options" aria-expanded={showsOptions} onclick={() => (showsOptions = !showsOptions)}>More</button>
  <form class="optional" onsubmit={apply} oninput={() => (isEdited = true)}>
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
  {#if !isFile}
    <button
      class="framed optional"
      aria-pressed={view.query !== undefined}
      onclick={() => onchange({ query: view.query === undefined ? queryFor(series) : undefined, table: false })}
    >
      Query
    </button>
  {/if}
  {#if downloads.length > 1}
    <select
      class="export optional"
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
    <button class="framed export optional" disabled={!downloads[0]} onclick={() => save(downloads[0]!)}>
      Export CSV
    </button>
  {/if}
</div>
{#if problem}<p role="alert">{problem}</p>{/if}
<div class="optional">
  <select
    aria-label="Chart layout"
    value={view.split ? "series" : view.units ? "unit" : "field"}
    onchange={({ currentTarget: { value } }) => onchange({ split: value === "series", units: value === "unit", only: [] })}
  >
    {#each ["field", "unit", "series"] as value (value)}<option {value}>Chart per {value}</option>{/each}
  </select>
  {#if view.query !== undefined}
    {@render option("table", "Show as a table")}
  {:else}
    <select
      aria-label="Line style"
      value={view.draw ?? ""}
      onchange={({ currentTarget: { value } }) => onchange({ draw: DRAWINGS.find((one) => one === value) })}
    >
      <option value="">Automatic style</option>
      <option value="lines">Lines</option>
      <option value="steps">Steps</option>
    </select>
    {#if !axis.title}{@render option("bands", "Alert bands")}{/if}
    {#if !isFile}
      {@render option("estimates", "Neighbour estimates")}
      {@render option("forecast", "24 h forecast")}
    {:else if view.rows || axis.title !== "Row"}
      {@render option("rows", "Plot against the row number", { range: "all" })}
    {/if}
    {#if !isFile}
      <select
        class="export"
        aria-label="Export table"
        disabled={!ontable}
        onchange={({ currentTarget }) => {
          ontable!(currentTarget.value as Per);
          currentTarget.selectedIndex = 0;
        }}
      >
        <option>Export table</option>
        {#each PERS as value (value)}<option {value}>{value === "reading" ? "All readings" : `Row per ${value}`}</option>{/each}
      </select>
    {/if}
  {/if}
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
  @media (min-width: 701px) {
    .options {
      display: none;
    }
  }
</style>
