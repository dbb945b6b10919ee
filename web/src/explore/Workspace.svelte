<!-- Workspace.svelte: the series list, charts and legend for one data source. -->
<script lang="ts">
  import { untrack, type Snippet } from "svelte";
  import { address } from "../address.svelte";
  import { frame } from "../frame.svelte";
  import { pins } from "../pins/pins.svelte";
  import SetupButton from "../setup/SetupButton.svelte";
  import { access } from "../writer.svelte";
  import Alerts from "./Alerts.svelte";
  import { followsRange, type Sheet } from "./answer";
  import Charts from "./Charts.svelte";
  import { csvFile } from "./csv_export";
  import { alertsOf, Loader, messageOf, recorderVersion, rounded, shownRange } from "./loader.svelte";
  import { arrange, scaleIn, type Panel } from "./panels";
  import PerControl from "./PerControl.svelte";
  import Picker from "./Picker.svelte";
  import PinButton from "./PinButton.svelte";
  import QueryBox from "./QueryBox.svelte";
  import type { Download, Per, Range, Series, Source } from "./series";
  import Statistics from "./Statistics.svelte";
  import { iso, timeAt } from "./time";
  import Toolbar from "./Toolbar.svelte";
  import { readView, writeView, type View } from "./view";

  interface Props {
    source: Source;
    isFile: boolean;
    children: Snippet;
  }
  const { source, isFile, children }: Props = $props();

  /** Listing can read the whole archive, so it takes at most 2 % of the time. */
  const LIST_REST_FACTOR = 50;
  const listing = new AbortController();
  let catalog = $state.raw<Series[]>();
  let listError = $state("");
  /** On narrow screens, a button opens the list. */
  let isListOpen = $state(false);
  let width = $state(0);
  let cursor = $state<number>();
  let exporting = $state({ isBusy: false, problem: "" });
  let nextList = 0;
  let listedVersion: string | undefined;

  const view = $derived({ ...readView(address.query, catalog ?? [], source.axis), ...(isFile && { query: undefined }) });
  const pixels = $derived(Math.ceil(width / 200) * 200);
  const loader = new Loader(() => [source, view, pixels]);
  const data = $derived(loader.data);
  const lines = $derived(data ? arrange(data, view).lines : []);
  const typed = $derived(view.series.map((one, i) => ({ ...one, isText: data?.traces[i]?.states !== undefined })));
  const alerts = $derived(data ? alertsOf(data, lines) : []);
  const filled = $derived(lines.filter(({ buckets }) => buckets.length > 0).map(({ series }) => series));
  const downloads = $derived(
    data?.sheets?.map(downloadOf) ?? (data ? source.downloads(filled, data.range, catalog ?? []) : []),
  );
  const errors = $derived([...view.problems, loader.error || listError, exporting.problem].filter(Boolean));

  async function list(): Promise<void> {
    const [start, current] = [performance.now(), recorderVersion()];
    nextList = Infinity;
    try {
      catalog = await source.list(listing.signal);
      [listedVersion, listError] = [current, ""];
    } catch (error) {
      listError = `Cannot list the series: ${messageOf(error)}`;
    }
    nextList = catalog?.length ? start + LIST_REST_FACTOR * (performance.now() - start) : 0;
  }

  $effect(() => {
    const isOutdated = recorderVersion() !== listedVersion;
    // The chart has priority over the list.
    if (pixels > 0 && !loader.isBusy && isOutdated && performance.now() >= nextList) void untrack(list);
  });
  $effect(() => () => listing.abort());
  $effect(() => {
    const facts = [
      data && data.step > 1 && lines.some((line) => !line.isHeld) && `Line: mean per ${source.axis.spanLabel(data.step)}. ${lines.some(({ per }) => per) ? "Its bars" : "Bars"}: minimum to maximum.`,
      lines.some((line) => line.isHeld && !line.states && !line.per) && "Steps: means are weighted by time.",
      lines.some((line) => line.estimates) && "Dashed: estimate, 95 % interval.",
      lines.some((line) => line.forecast) && "Dotted: forecast, 90 % interval.",
    ];
    frame.facts = filled.length > 0 ? facts.filter((fact) => typeof fact === "string") : [];
  });
  $effect(() => {
    // If this fails, pinning reports the cause.
    if (!isFile && access.mayConfigure) pins.load(listing.signal).catch(() => undefined);
  });

  function onchange(change: Partial<View>): void {
    exporting.problem = "";
    address.go("explore", writeView({ ...view, ...change }));
  }

  function onzoom(range: Range): void {
    const { from, to } = rounded(range, source, pixels);
    onchange({ range: { from: source.axis.toUrl(from), to: source.axis.toUrl(to) } });
  }

  /** An earlier zoom must not hide the answer of a query that has its own range. */
  function onrun(query: string): void {
    if (query === view.query) loader.reload();
    else onchange({ query, only: [], range: followsRange(query) ? view.range : "all" });
  }

  async function ontable(per: Per): Promise<void> {
    const job = { data: data!, lines, view, signal: listing.signal };
    exporting = { isBusy: true, problem: "" };
    const problem = await import("./table_export")
      .then(({ exportTable }) => exportTable(job, per))
      .catch((error: unknown) => `Cannot export the table: ${messageOf(error)}`);
    exporting = { isBusy: false, problem };
  }

  function downloadOf({ title, columns, rows }: Sheet): Download {
    const text = (cell: unknown, i: number) => (columns[i] === "time" && typeof cell === "number" ? iso(cell) : cell);
    return { label: title, name: "query.csv", content: () => csvFile([columns, ...rows.map((row) => row.map(text))]) };
  }
</script>

{#snippet pin(panel: Panel)}
  {#if !isFile && !data?.sheets}
    {const scales = $derived(new Map([[panel.family, scaleIn(view, panel)]]))}
    {const series = $derived(panel.lines.map((line) => line.series))}
    <PerControl lines={panel.lines} {view} {onchange} />
    {const device = $derived(series.every(({ stream, key }) => stream === series[0]!.stream && key === series[0]!.key) ? series[0] : undefined)}
    <SetupButton {series} {device} title={panel.title} />
    <PinButton view={{ ...view, series, scales, only: [] }} title={panel.title} />
  {/if}
{/snippet}

<div class="explore" aria-busy={loader.isBusy || !(catalog || listError)}>
  <button class="framed toggle" aria-expanded={isListOpen} onclick={() => (isListOpen = !isListOpen)}>
    {isListOpen ? "Hide the list" : "Choose series"} ({view.series.length} selected)
  </button>
  <section class="picker" aria-label="Series">
    <Picker catalog={catalog ?? []} naming={source.naming} {view} onchange={(series) => onchange({ series, query: undefined, only: [] })} />
    {@render children()}
  </section>
  <section class="charts" aria-label="Charts" bind:offsetWidth={width}>
    <div class={["screen", { short: lines.length > 0 && lines.every((line) => line.states) }]}>
      <Toolbar {view} series={typed} axis={source.axis} range={data?.range} {downloads} {isFile} {onchange} {onzoom}
        ontable={filled.length > 0 && !exporting.isBusy ? ontable : undefined} />
      {#if exporting.isBusy}<p role="status">Preparing the table…</p>{/if}
      {#if view.query !== undefined}
        <QueryBox query={view.query} {onrun}>
          {#if data?.sheets?.length}<PinButton view={{ ...view, series: [] }} title={view.query} />{/if}
        </QueryBox>
      {/if}
      {#each errors as error, i (i)}<p role="alert">{error}</p>{/each}
      {#if data && (data.sheets || lines.length > 0)}
        <Charts {data} {view} bind:cursor {onchange} {onzoom} actions={pin} />
      {:else if !loader.error && !listError}
        <h2>
          {#if !catalog || loader.isBusy}
            Loading…
          {:else if catalog.length === 0}
            No readings are stored yet. They appear here as they arrive.
          {:else}
            Select series from the list to plot them.
          {/if}
        </h2>
      {/if}
    </div>
    {#if data && lines.length > 0}
      {#if alerts.length > 0}<Alerts {alerts} range={data.range} naming={source.naming} {onzoom} />{/if}
      <Statistics {data} {lines} cursor={cursor === undefined ? undefined : timeAt(shownRange(data, view), cursor)} />
    {/if}
  </section>
</div>

<style>
  .explore {
    flex: 1;
    min-height: 0;
    display: grid;
    grid-template: minmax(0, 1fr) / 236px minmax(0, 1fr);
    gap: var(--gap);
  }
  [aria-busy="true"] :global(canvas) {
    opacity: 0.6;
    transition: opacity 0s 0.3s;
  }
  .explore :global(:is([type="text"], [type="search"], textarea)) {
    padding: 4px 8px;
    border: 1px solid var(--calm);
    border-radius: 6px;
    font: inherit;
    color: inherit;
    background: var(--raised);
  }
  section,
  .screen {
    display: flex;
    flex-direction: column;
    gap: 8px;
  }
  .charts {
    position: relative;
    margin: -4px;
    padding: 4px;
    overflow: hidden auto;
  }
  /* The details below remain partly visible, as a hint to scroll. */
  .screen {
    flex: 1 0 auto;
    min-height: calc(100% - 52px);
  }
  .screen.short {
    flex: none;
    min-height: 0;
  }
  h2 {
    margin: auto;
    padding: 48px 0;
    color: var(--ink2);
  }
  .toggle {
    display: none;
  }
  @media (max-width: 900px) {
    .explore {
      flex: none;
      grid-template: auto auto / minmax(0, 1fr);
    }
    .screen {
      min-height: 75dvh;
    }
    .picker {
      max-height: 50dvh;
    }
    .toggle {
      display: block;
    }
    [aria-expanded="false"] + .picker {
      display: none;
    }
  }
  @media (max-width: 700px) {
    .screen:has(:global(.options[aria-expanded="false"])) :global(.optional) {
      display: none;
    }
  }
</style>
