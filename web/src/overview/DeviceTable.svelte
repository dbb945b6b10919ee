<!-- DeviceTable.svelte: a line for each device or entity, with its state and main values. -->
<script lang="ts">
  import { display, withUnit } from "../display.svelte";
  import { exploreLink } from "../explore/link";
  import { idOf } from "../explore/series";
  import { valueText } from "../health/values";
  import Status from "../marks/Status.svelte";
  import SetupButton from "../setup/SetupButton.svelte";
  import { LOOKS } from "../states";
  import { count } from "../words";
  import { timestamp } from "../zone.svelte";
  import { isAlarming, mainRows, readingsOf, worstState, type Row, type Section } from "./cards";
  import { describeContact, type Condition } from "./devices";
  import Reasons from "./Reasons.svelte";
  import { periodOf, rangeOf } from "./sparklines";

  const { sections, now }: { sections: Section[]; now: number } = $props();

  const VALUES_SHOWN = 3;

  function colourOf(row: Row): string | undefined {
    const state = worstState(row) ?? (row.sensor.isOverdue && "stale");
    return state ? `var(${state === "stale" ? "--ink3" : LOOKS[state].colour})` : undefined;
  }

  const problemsOf = (all: Condition[]): Condition => ({
    alerts: all.flatMap(({ alerts }) => alerts),
    checks: all.flatMap(({ checks }) => checks).filter(({ state }) => state !== "ok"),
  });
</script>

<div class="panel">
  <table aria-label="Devices">
    <thead class="unseen">
      <tr>{#each ["Device", "Status", "Latest values", "Last contact", "Actions"] as header (header)}<th scope="col">{header}</th>{/each}</tr>
    </thead>
    {#each sections as { heading, isUrgent, cards }, i (i)}
      <tbody>
        {#if heading}<tr><th scope="rowgroup" colspan="5"><h2>{heading}</h2></th></tr>{/if}
        {#each cards as card (card.id)}
          {const device = $derived(card.device!)}
          {const rows = $derived(mainRows(card, VALUES_SHOWN))}
          {const when = $derived(rangeOf(periodOf({ sensors: rows.map(({ sensor }) => sensor) }), now))}
          <tr>
            <th scope="row">
              {#if rows.length > 0}<a href={exploreLink(device, when)}>{card.title}</a>{:else}{card.title}{/if}
              {#if isUrgent}<small>{card.group}</small>{/if}
            </th>
            <td><Status state={card.state} /></td>
            <td class="values">
              {#each rows as row (idOf(row.sensor))}
                {const { field, unit } = $derived(display.of(row.sensor))}
                <span title="At {timestamp(row.sensor.time)}">
                  <small>{field}</small>
                  <b style:color={colourOf(row)}>{withUnit(valueText(row.sensor, 6).slice(0, 60), unit)}</b>
                </span>
              {/each}
              {#if card.rows.length > rows.length}<small class="minor">and {count(card.rows.length - rows.length)} more</small>{/if}
              {#if isAlarming(card)}<p><Reasons condition={problemsOf([card, ...card.rows])} {now} /></p>{/if}
            </td>
            <td class={{ minor: !isUrgent }}>
              {#if rows.length > 0}<small title={timestamp(device.time)}>{describeContact(device, now)}</small>{/if}
            </td>
            <td class="action">{#if rows.length > 0}<SetupButton series={readingsOf(card)} {device} title={card.title} />{/if}</td>
          </tr>
        {/each}
      </tbody>
    {/each}
  </table>
</div>

<style>
  table {
    width: 100%;
    border-collapse: collapse;
  }
  tr + tr {
    border-top: 1px solid var(--line);
  }
  th,
  td {
    padding: 4px 8px 4px 0;
    text-align: left;
    vertical-align: baseline;
  }
  th,
  b {
    font-weight: 500;
  }
  h2 {
    margin-top: 8px;
    font-size: 15px;
  }
  small {
    font-size: 12px;
    color: var(--ink2);
  }
  span {
    display: inline-block;
    min-width: 28%;
    padding-right: 8px;
  }
  p {
    display: grid;
  }
  .values {
    width: 58%;
  }
  .action {
    padding: 0;
    text-align: right;
  }
  @media (max-width: 700px) {
    tr {
      display: flex;
      flex-wrap: wrap;
      justify-content: space-between;
    }
    .values {
      order: 1;
      width: 100%;
      padding-top: 0;
    }
    th {
      flex: 1;
    }
    .values + td {
      order: 1;
    }
    .minor {
      display: none;
    }
  }
</style>
