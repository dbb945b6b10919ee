<!-- Charts.svelte: the charts of a view, their legend, and the tables of a query. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { MediaQuery } from "svelte/reactivity";
  import { count } from "../words";
  import Chart from "./Chart.svelte";
  import Legend from "./Legend.svelte";
  import { shownRange, type Plotted } from "./loader.svelte";
  import { arrange, scaleIn, type Panel } from "./panels";
  import ResultTable from "./ResultTable.svelte";
  import { unique, type Range } from "./series";
  import type { View } from "./view";
  import { yRange } from "./y_range";

  interface Props {
    data: Plotted;
    view: View;
    cursor?: number | undefined;
    onchange: (change: Partial<View>) => void;
    /** Without it, neither axis can be changed. */
    onzoom?: (range: Range) => void;
    actions?: Snippet<[Panel]>;
  }
  let { data, view, cursor = $bindable(), onchange, onzoom, actions }: Props = $props();

  /** So many charts fit in a large window, and share the time labels of the last. */
  const STACK_COUNT = 3;
  const small = new MediaQuery("(max-width: 900px), (max-height: 700px)");
  let focus = $state<string>();
  const { legend, only, lines, panels } = $derived(arrange(data, view));
  const range = $derived(shownRange(data, view));
  const verticals = $derived(panels.map((panel) => yRange(panel.lines, range, scaleIn(view, panel))));
  const gutter = $derived(Math.max(52, ...verticals.map(({ characters }) => 7 * characters + 12)));
  const overlays = $derived(lines.flatMap(({ estimates, forecast }) => [estimates, forecast]));
</script>

{#if lines.length > 0 && lines.every(({ buckets }) => buckets.length === 0)}
  <p>
    No readings in this range.
    {#if view.range !== "all"}
      <button class="framed" onclick={() => onchange({ range: "all" })}>Show all data</button>
    {/if}
  </p>
{/if}
{#each unique(overlays.flatMap((one) => (one?.points.length === 0 ? one.note : []))) as note (note)}<p>{note}</p>{/each}
{#if lines.some(({ hasExpired }) => hasExpired)}
  <p>Retention has deleted older readings. Only their hourly means remain, which are not weighted by time.</p>
{/if}
{#if data.omitted && !view.table}
  <p>{count(data.omitted)} more series are not plotted. Narrow the query, or show it as a table.</p>
{/if}
{#each panels as panel, i (panel.name)}
  <Chart
    {data}
    {panel}
    {range}
    vertical={verticals[i]!}
    {gutter}
    isAlone={panels.length === 1}
    hasBands={view.bands}
    hasLabels={small.current || i === panels.length - 1 || (i + 1) % STACK_COUNT === 0}
    focus={lines.some(({ entry }) => entry === focus) ? focus : undefined}
    bind:cursor
    {onzoom}
    onscale={(scale) => onchange({ scales: new Map([...view.scales, [panel.family, ""], [panel.name, scale]]) })}
  >
    {@render actions?.(panel)}
  </Chart>
{/each}
{#if legend.length > 1}<Legend {legend} {only} bind:focus onchange={(only) => onchange({ only })} />{/if}
{#each data.sheets ?? [] as sheet (sheet.title)}
  {#if view.table || !sheet.isPlotted}<ResultTable {sheet} />{/if}
{/each}
