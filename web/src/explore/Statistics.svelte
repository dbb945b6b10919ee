<!-- Statistics.svelte: statistics of each series, for the range or at the cursor. -->
<script lang="ts">
  import { labelOf, withLabels } from "../naming";
  import { count } from "../words";
  import { colourOf, roundedLabel, valueLabel } from "./appearance";
  import { bucketLabel } from "./axis";
  import { nearest } from "./lines";
  import type { Data, Trace } from "./loader.svelte";
  import type { Line } from "./panels";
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
  const all = $derived(lines.flatMap(({ buckets }) => buckets));
  const time = $derived.by(() => {
    if (cursor === undefined) return undefined;
    const { step, range } = data;
    return nearest(all, cursor, REACH * (range.to - range.from))?.[0] ?? Math.floor(cursor / step) * step;
  });

  function statistics(buckets: Bucket[], unit: string): string[] {
    const own = time === undefined ? buckets : buckets.filter(([start]) => start === time);
    const total = own.reduce((sum, bucket) => sum + bucket[4], 0);
    if (total === 0) return ["–", "–", "–", "0"];
    const mean = own.reduce((sum, bucket) => sum + bucket[3] * (bucket[4] / total), 0);
    return [
      valueLabel(Math.min(...own.map((bucket) => bucket[1])), unit),
      roundedLabel(mean, unit),
      valueLabel(Math.max(...own.map((bucket) => bucket[2])), unit),
      count(total),
    ];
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
    {:else}
      {bucketLabel(data.source.axis, time, data.step)}
    {/if}
  </caption>
  <thead>
    <tr><th>Series</th><th>Min</th><th>Mean</th><th>Max</th><th>Readings</th></tr>
  </thead>
  <tbody>
    {#each lines as trace (idOf(trace.series))}
      <tr>
        <th scope="row">
          <i style:background={colourOf(trace.index)}></i>
          {trace.series.stream}:{labelOf(trace.series)}
          {#if trace.estimates || trace.forecast}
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
        {#each statistics(trace.buckets, trace.unit) as text, i (i)}<td>{text}</td>{/each}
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
    width: 52%;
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
    th:first-child {
      grid-column: 1 / -1;
      width: auto;
      padding-bottom: 0;
      border: 0;
    }
  }
</style>
