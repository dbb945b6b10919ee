<!-- Workspace.svelte: the series list, charts and legend for one data source. -->
<script lang="ts">
  import { untrack, type Snippet } from "svelte";
  import { address } from "../address.svelte";
  import { connection } from "../connection.svelte";
  import { frame } from "../frame.svelte";
  import Alerts from "./Alerts.svelte";
  import Chart from "./Chart.svelte";
  import Legend from "./Legend.svelte";
  import { alertsOf, Loader, messageOf, type Data, type Trace } from "./loader.svelte";
  import Picker from "./Picker.svelte";
  import { groupBy, idOf, labelOf, unique, type Range, type Series, type Source } from "./series";
  import { aligned, duration, HOUR, stepFor, timeAt } from "./time";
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
  const loader = new Loader();
  const listing = new AbortController();
  let catalog = $state.raw<Series[]>();
  let listError = $state("");
  /** On narrow screens, a button opens the list. */
  let isListOpen = $state(false);
  let width = $state(0);
  let cursor = $state<number>();
  let nextList = 0;
  let listedVersion: string | undefined;
  let loadedVersion: string | undefined;

  const view = $derived(readView(address.query, catalog ?? []));
  const request = $derived(writeView({ ...view, split: false, local: false }));
  const pixels = $derived(Math.ceil(width / 200) * 200);
  const data = $derived(loader.data);
  const alerts = $derived(data ? alertsOf(data) : []);
  const filled = $derived(data?.traces.filter(({ buckets }) => buckets.length > 0) ?? []);
  const downloads = $derived(
    data ? source.downloads(filled.map(({ series }) => series), data.range, catalog ?? []) : [],
  );
  const panels = $derived(
    groupBy(data?.traces ?? [], ({ series, unit }) => (view.split ? idOf(series) : unit)),
  );
  /** Changes when the recorder stores rows, raises alerts or restarts. */
  const version = $derived.by(() => {
    if (isFile || !connection.said) return "";
    const { status, alerts } = connection.said;
    return JSON.stringify([status.pid, status.streams.map((one) => one.rows_safe), alerts]);
  });

  async function list(): Promise<void> {
    const [start, current] = [performance.now(), version];
    nextList = Infinity;
    try {
      catalog = await source.list(listing.signal);
      [listedVersion, listError] = [current, ""];
    } catch (error) {
      listError = `Cannot list the series: ${messageOf(error)}`;
    }
    nextList = catalog?.length ? start + LIST_REST_FACTOR * (performance.now() - start) : 0;
  }

  function refresh(): void {
    const isMoving = !isFile && typeof view.range === "string" && view.range !== "all";
    const isOutdated = isMoving || version !== loadedVersion || (!isFile && loader.error);
    if (isOutdated && loader.refresh()) loadedVersion = version;
    if (version !== listedVersion && performance.now() >= nextList) void list();
  }

  $effect(() => {
    void request;
    if (pixels === 0) return;
    untrack(() => {
      loadedVersion = version;
      loader.show(source, view, pixels);
    });
    return () => loader.cancel();
  });
  $effect(() => {
    void connection.said;
    // The chart has priority over the list.
    if (pixels > 0 && !loader.isBusy) untrack(refresh);
  });
  $effect(() => () => listing.abort());
  $effect(() => {
    const text = data && `Line: mean per ${duration(data.step)}. Bars: minimum to maximum.`;
    frame.facts = text && filled.length > 0 ? [text] : [];
  });

  function onchange(change: Partial<View>): void {
    address.go("explore", writeView({ ...view, ...change }));
  }

  function onzoom(range: Range): void {
    onchange({ range: aligned(range, Math.min(stepFor(range, pixels), HOUR)) });
  }

  /** A range that follows the data also includes the forecasts. */
  function shownRange({ range, traces }: Data): Range {
    if (typeof view.range !== "string") return range;
    const ends = traces.map(({ forecast }) => forecast?.points.at(-1)?.[0] ?? range.to);
    return { from: range.from, to: Math.max(range.to, ...ends) };
  }

  function titleOf(traces: Trace[]): string {
    const { series, unit } = traces[0]!;
    const fields = unique(traces.map((trace) => trace.series.field));
    const title = traces.length === 1 ? labelOf(series) : fields.join(", ");
    return !unit || /[)\]]$/.test(series.field) ? title : `${title} (${unit})`;
  }
</script>

<div class="explore" aria-busy={loader.isBusy || !(catalog || listError)}>
  <button class="framed toggle" aria-expanded={isListOpen} onclick={() => (isListOpen = !isListOpen)}>
    {isListOpen ? "Hide the list" : "Choose series"} ({view.series.length} selected)
  </button>
  <section class="picker" aria-label="Series">
    <Picker
      catalog={catalog ?? []}
      selected={view.series}
      onchange={(series) => onchange({ series })}
    />
    {@render children()}
  </section>
  <section class="charts" aria-label="Charts" bind:offsetWidth={width}>
    <Toolbar {view} range={data?.range} {downloads} {isFile} {onchange} {onzoom} />
    {#if loader.error || listError}<p role="alert">{loader.error || listError}</p>{/if}
    {#if data && panels.length > 0}
      {@const common = { alerts, range: shownRange(data), step: data.step, isLocal: view.local }}
      {#if filled.length === 0}
        <p>
          No readings in this range.
          {#if view.range !== "all"}
            <button class="framed" onclick={() => onchange({ range: "all" })}>Show all data</button>
          {/if}
        </p>
      {/if}
      {#each panels as [name, traces] (name)}
        <Chart scene={{ ...common, traces }} title={titleOf(traces)} bind:cursor {onzoom} />
      {/each}
      <Legend {data} cursor={cursor === undefined ? undefined : timeAt(common.range, cursor)} isLocal={view.local} />
      {#if alerts.length > 0}<Alerts {alerts} range={data.range} isLocal={view.local} {onzoom} />{/if}
    {:else if !loader.error && !listError}
      <h2>
        {#if !catalog || loader.isBusy}
          Loading…
        {:else if catalog.length === 0}
          No numeric readings are stored yet. They appear here as they arrive.
        {:else}
          Select series from the list to plot them.
        {/if}
      </h2>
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
  .explore :global(input:is([type="text"], [type="search"])) {
    padding: 4px 8px;
    border: 1px solid var(--calm);
    border-radius: 6px;
    font: inherit;
    color: inherit;
    background: var(--raised);
  }
  section {
    display: flex;
    flex-direction: column;
    gap: 8px;
  }
  .charts {
    margin: -4px;
    padding: 4px;
    overflow: hidden auto;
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
</style>
