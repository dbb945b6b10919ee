<!-- Statistics.svelte: statistics of each series, for the range or at the cursor. -->
<script lang="ts">
  import { labelOf, withLabels } from "../naming";
  import { count, percent, some } from "../words";
  import { colourOf, roundedLabel, stateColours, valueLabel } from "./appearance";
  import { bucketLabel, lengthLabel } from "./axis";
  import { barAt, heldAt, nearest, readingsIn, summaryOf, totalsOf, weightOf } from "./lines";
  import type { Data, Trace } from "./loader.svelte";
  import type { Line } from "./panels";
  import { periodLabel } from "./periods";
  import { idOf, type Bucket } from "./series";
  import { HOUR } from "./time";

  interface Props {
    data: Data;
    cursor: number | undefined;
    lines: Line[];
  }
  const { data, cursor, lines }: Props = $props();

  /** The cursor snaps to a bucket within this share of the range. */
  const REACH = 0.015;
  const STATES_MAX = 6;
  const all = $derived(lines.flatMap(({ buckets, isHeld }) => (isHeld ? [] : buckets)));
  const time = $derived.by(() => {
    if (cursor === undefined) return undefined;
    const { step, range } = data;
    return nearest(all, cursor, REACH * (range.to - range.from))?.[0] ?? Math.floor(cursor / step) * step;
  });

  const sum = (buckets: Bucket[], term: (bucket: Bucket) => number): number => buckets.reduce((total, one) => total + term(one), 0);

  function selected({ buckets, isHeld, per }: Trace): Bucket[] {
    if (cursor === undefined) return buckets;
    const held = per ? barAt(buckets, cursor) : isHeld && heldAt(buckets, cursor, 2 * data.step);
    return buckets.filter((one) => (isHeld ? one === held : one[0] === time));
  }

  const completeBars = ({ buckets, remarks }: Trace): Bucket[] => buckets.filter(([start]) => !remarks!.get(start)?.isPartial);

  function statistics(trace: Trace): string[] {
    const { per, unit } = trace;
    const own = per && cursor === undefined ? completeBars(trace) : selected(trace);
    if (own.length === 0) return ["–", "–", "–"];
    if (per) return summaryOf(own, () => 1).map((value) => roundedLabel(value, unit));
    const [min, mean, max] = summaryOf(own);
    return [valueLabel(min, unit), roundedLabel(mean, unit), valueLabel(max, unit)];
  }

  function predictions({ estimates, forecast, unit }: Trace, at: number): string {
    const texts = Object.entries({ Estimate: estimates, Forecast: forecast }).map(([name, own]) => {
      const point = nearest(own?.points ?? [], at, HOUR / 2);
      if (!point) return "";
      const interval = `${roundedLabel(point[2])} to ${roundedLabel(point[3])}`;
      return `${name} ${roundedLabel(point[1], unit)} (${interval}).`;
    });
    return texts.join(" ");
  }
</script>

<table class="statistics">
  <caption>
    {#if time === undefined}
      Whole range; drag over the chart to zoom
    {:else if lines.every(({ per }) => per && per === lines[0]!.per)}
      {periodLabel(cursor!, lines[0]!.per!)}
    {:else}
      {bucketLabel(data.source.axis, time, all.length > 0 ? data.step : 1)}
    {/if}
  </caption>
  <thead>
    <tr>
      <th>Series</th>
      {#if lines.every(({ states }) => states)}<th colspan="3">Time in each state</th>{:else}<th>Min</th><th>Mean</th><th>Max</th>{/if}
      <th>Readings</th>
    </tr>
  </thead>
  <tbody>
    {#each lines as trace (idOf(trace.series))}
      {const own = $derived(selected(trace))}
      <tr>
        <th scope="row" title="{trace.series.stream}:{labelOf(trace.series)}">
          <i style:background={trace.states ? undefined : colourOf(trace.index)}></i>
          {trace.title}
          {#if trace.per && trace.buckets.length > 0}
            <small>
              <span style:visibility={time === undefined ? undefined : "hidden"}>
                Total {roundedLabel(sum(trace.buckets, (bar) => bar[3]), trace.unit)}. Statistics of {some(completeBars(trace).length, `complete ${trace.per}`)}.
              </span>
              {#if cursor !== undefined}<span>Increase in {periodLabel(cursor, trace.per)}</span>{/if}
            </small>
          {:else if trace.estimates || trace.forecast}
            <!-- The note keeps its space, so that the chart does not resize under the cursor. -->
            <small>
              <span style:visibility={time === undefined ? undefined : "hidden"}>
                {trace.estimates?.note}
                {withLabels(trace.forecast?.note ?? "")}
              </span>
              {#if time !== undefined}<span>{predictions(trace, time)}</span>{/if}
            </small>
          {/if}
        </th>
        {#if trace.states}
          {const colours = $derived(stateColours(trace.states))}
          <td colspan="3">
            {#each totalsOf(trace).slice(0, STATES_MAX) as { state, held } (state)}
              {const share = $derived(held / sum(trace.buckets, weightOf) || 0)}
              <!-- These keep their space too. -->
              <p style:visibility={own.some((bucket) => bucket[3] === state) ? undefined : "hidden"}>
                <i style:background={colours[state]!.fill}></i>
                {trace.states[state]!.name}
                <span style:visibility={cursor === undefined ? undefined : "hidden"}>{lengthLabel(data.source.axis, held)} ({percent(share)})</span>
              </p>
            {/each}
          </td>
        {:else}
          {#each statistics(trace) as text, i (i)}<td>{text}</td>{/each}
        {/if}
        <td>{count(readingsIn(own))}</td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    width: 100%;
    table-layout: fixed;
    border-collapse: collapse;
    overflow-wrap: anywhere;
  }
  th,
  td {
    padding: 3px 0;
    border-bottom: 1px solid var(--line);
    font-weight: 400;
    text-align: right;
  }
  caption,
  th:first-child {
    text-align: left;
  }
  th:first-child {
    width: 44%;
  }
  caption,
  thead,
  small {
    font-size: 12px;
    color: var(--ink3);
  }
  small {
    display: grid;
    min-height: 18px;
  }
  span {
    grid-area: 1 / 1;
  }
  p {
    display: inline-block;
    margin-left: 12px;
  }
  i {
    display: inline-block;
    width: 14px;
    height: 4px;
    vertical-align: middle;
    forced-color-adjust: none;
  }
  @media (max-width: 700px) {
    tr {
      display: grid;
      grid-template-columns: repeat(3, 4fr) 3fr;
    }
    [colspan] {
      grid-column: span 3;
    }
    th:first-child {
      grid-column: 1 / -1;
      width: auto;
      padding-bottom: 0;
      border: 0;
    }
  }
</style>
