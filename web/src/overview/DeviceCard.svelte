<!-- DeviceCard.svelte: the state and latest values of one device, or of a group of entities. -->
<script lang="ts">
  import { exploreLink } from "../explore/link";
  import { idOf } from "../explore/series";
  import Status from "../marks/Status.svelte";
  import SetupButton from "../setup/SetupButton.svelte";
  import { LOOKS } from "../states";
  import { count } from "../words";
  import { timestamp } from "../zone.svelte";
  import { collapsedRows, readingsOf, rowLabel, subjectOf, type Card, type Row } from "./cards";
  import { describeContact } from "./devices";
  import Icon from "./Icon.svelte";
  import Reasons from "./Reasons.svelte";
  import SensorRow from "./SensorRow.svelte";
  import { rangeOf, type Period, type Sparkline } from "./sparklines";

  interface Props {
    card: Card;
    rows: Row[];
    period: Period;
    lines: Map<string, Sparkline> | undefined;
    /** By the recorder's clock. */
    now: number;
    showsGroup: boolean;
    ontoggle: () => void;
  }
  const { card, rows, period, lines, now, showsGroup, ontoggle }: Props = $props();

  const { device, title } = $derived(card);
  const when = $derived(rangeOf(period, now));
  const hiddenCount = $derived(card.rows.length - rows.length);
  const origin = $derived([showsGroup && card.group, device && !`${title} `.startsWith(`${device.stream} `) && device.stream].filter(Boolean));
</script>

<article
  class={["panel", { urgent: card.need === "alert" }]}
  style:--accent={card.state === "healthy" ? undefined : `var(${LOOKS[card.state].colour})`}
>
  <div class="ends">
    <Icon kind={subjectOf(card)} />
    <h3>
      {#if device && rows.length > 0}<a href={exploreLink(device, when)}>{title}</a>{:else}{title}{/if}
      {#if origin.length > 0}<span>{origin.join(", ")}</span>{/if}
    </h3>
    {#if device}<p class="states"><Status state={card.state} /></p>{/if}
  </div>
  <Reasons condition={card} {now} />
  <ul>
    {#each rows as row (idOf(row.sensor))}
      {const { sensor } = $derived(row)}
      {const href = $derived(exploreLink(sensor, sensor.isOverdue && sensor.time < period.from ? undefined : when))}
      <SensorRow {row} {href} {now} label={rowLabel(card, row)} line={lines?.get(idOf(sensor))} showsAge={sensor.time !== device?.time} />
    {/each}
  </ul>
  <p class="ends contact">
    {#if collapsedRows(card).length < card.rows.length}
      <button class="quiet" aria-expanded={hiddenCount === 0} onclick={ontoggle}>
        {hiddenCount > 0 ? `Show ${count(hiddenCount)} more` : "Show fewer"}
      </button>
    {/if}
    {#if rows.length > 0}
      {#if device}<span title={timestamp(device.time)}>{describeContact(device, now, "Last contact ")}</span>{/if}
      <span class="period">{when === period.span ? "last" : "its last"} {period.label}</span>
      <SetupButton series={readingsOf(card)} {device} {title} />
    {:else}
      No readings are stored yet
    {/if}
  </p>
</article>

<style>
  article {
    display: flex;
    flex-direction: column;
    gap: 8px;
    min-width: 0;
  }
  .urgent {
    border-color: var(--accent);
  }
  .ends {
    display: flex;
    align-items: center;
    gap: 10px;
  }
  h3 {
    flex: 1;
    font-size: 15px;
    font-weight: 600;
  }
  h3 span,
  .contact {
    color: var(--ink3);
    font-size: 12px;
    font-weight: 400;
  }
  h3 span {
    display: block;
  }
  a:not(:hover) {
    text-decoration: none;
  }
  .states {
    margin-right: -8px;
    font-size: 12px;
    color: var(--ink2);
  }
  ul {
    margin-bottom: auto;
    display: grid;
    grid-template-columns: fit-content(55%) minmax(40px, 1fr) fit-content(45%);
    gap: 2px 12px;
  }
  .contact {
    flex-wrap: wrap;
  }
  .contact :global(button) {
    margin: -5px -9px;
    color: var(--adapting);
  }
  .period {
    margin-left: auto;
    white-space: nowrap;
  }
</style>
