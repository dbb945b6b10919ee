<!-- DeviceCard.svelte: the state, latest values and last contact of one device. -->
<script lang="ts">
  import { exploreLink } from "../explore/link";
  import { idOf } from "../explore/series";
  import { type Sensor } from "../health/archive";
  import Status from "../marks/Status.svelte";
  import { splitSeries } from "../naming";
  import { LOOKS } from "../states";
  import { ago, duration, exact, some } from "../words";
  import { timestamp } from "../zone.svelte";
  import { FIELDS_SHOWN, ownState, type Card } from "./devices";
  import { HEIGHT, STEP_COUNT, type Period, type Sparkline } from "./sparklines";

  interface Props {
    card: Card;
    sensors: Sensor[];
    period: Period;
    lines: Map<string, Sparkline> | undefined;
    /** By the recorder's clock. */
    now: number;
    ontoggle: () => void;
  }
  const { card, sensors, period, lines, now, ontoggle }: Props = $props();

  const { stream, key, time, problems } = $derived(card);
  const age = $derived((now - time) / 1000);
  const isCurrent = $derived(Math.abs(now - time) < (period.to - period.from) / 4);
  const when = $derived(isCurrent ? period.span : { start: period.from, end: period.to });
  const hasNumbers = $derived(card.sensors.some(({ value }) => typeof value === "number"));
  const hiddenCount = $derived(card.sensors.length - sensors.length);

  /** Six significant digits, but all before the point. */
  const short = (value: number): string => exact(Math.abs(value) >= 1e5 ? Math.round(value) : Number(value.toPrecision(6)));
</script>

<article class="panel" class:urgent={card.need === "attention"} style:--state="var({LOOKS[card.states[0]!].colour})">
  <div class="ends">
    <h3>
      {#if hasNumbers}<a href={exploreLink({ stream, key }, when)}>{card.title}</a>{:else}{card.title}{/if}
      {#if key}<span>{stream}</span>{/if}
    </h3>
    <p class="states">{#each card.states as state (state)}<Status {state} />{/each}</p>
  </div>
  <ul>
    {#each sensors as sensor (sensor.field)}
      {@const { field, value } = sensor}
      {@const line = lines?.get(idOf(sensor))}
      {@const state = ownState(card, sensor)}
      <li class:old={sensor.isOverdue} title="{field}: {String(value).slice(0, 300)} at {timestamp(sensor.time)}">
        {#if typeof value === "number"}
          <a href={exploreLink(sensor, sensor.time < period.from ? undefined : when)}>{field}</a>
          {#if line}
            <svg viewBox="0 0 {STEP_COUNT - 1} {HEIGHT}" preserveAspectRatio="none" role="img">
              <title>Means from {short(line.low)} to {short(line.high)}</title>
              <path d={line.path} />
            </svg>
          {/if}
          <b>{short(value)}</b>
        {:else}
          <span>{field}</span> <b class="text">{value}</b>
        {/if}
        {#if state}
          <small>
            <Status {state} />
            {#if sensor.isOverdue}for {duration((now - sensor.time) / 1000)}{:else if problems.length === 0}too weak for an incident{/if}
          </small>
        {/if}
      </li>
    {/each}
  </ul>
  {#if card.sensors.length > FIELDS_SHOWN}
    <button class="quiet" aria-expanded={hiddenCount === 0} onclick={ontoggle}>
      {hiddenCount > 0 ? `Show ${some(hiddenCount, "more field")}` : "Show fewer fields"}
    </button>
  {/if}
  {#if problems[0]}
    <a class="problem" href="#health?stream={encodeURIComponent(stream)}" title={problems.map(({ text }) => text).join("\n")}>
      {#if card.need === "handled"}{problems[0].acknowledged ? "Acknowledged" : "Silenced"}:{/if}
      {#if problems[0].noun === "sensor" && !problems[0].rule}{splitSeries(problems[0].subject)[0]}:{/if}
      {problems[0].text}
    </a>
  {/if}
  <p class="ends contact">
    {#if sensors.length > 0}
      <span title={timestamp(time)}>{age < -60 ? `Timestamps ${duration(-age)} ahead` : `Last contact ${ago(age < 60 ? age : age - (age % 60))}`}</span>
      {#if hasNumbers}<span>{isCurrent ? "last" : "its last"} {period.label}</span>{/if}
    {:else}
      No readings are stored yet
    {/if}
  </p>
</article>

<style>
  article {
    display: flex;
    flex-direction: column;
    gap: 6px;
    min-width: 0;
  }
  .urgent {
    border-color: var(--state);
    box-shadow: inset 3px 0 var(--state);
  }
  .ends {
    display: flex;
    justify-content: space-between;
    gap: 8px;
  }
  h3 {
    font-size: 14px;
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
    display: grid;
    align-content: start;
    margin-right: -8px;
  }
  ul {
    display: grid;
    grid-template-columns: fit-content(45%) minmax(40px, 1fr) auto;
    column-gap: 12px;
  }
  li {
    position: relative;
    display: grid;
    grid-column: 1 / -1;
    grid-template-columns: subgrid;
    align-items: center;
    line-height: 28px;
    color: var(--ink2);
  }
  li:has(small) {
    margin: 2px -6px;
    padding: 0 6px 4px;
    border-radius: 6px;
    background: var(--bg);
    outline: 1px solid var(--line);
  }
  li > :not(svg) {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  /* The whole row is the link. */
  li a::after {
    content: "";
    position: absolute;
    inset: 0;
  }
  b {
    grid-column: 3;
    min-width: 52px;
    color: var(--ink);
    font-size: 15px;
    font-weight: 600;
    text-align: right;
  }
  .text {
    grid-column: 2 / -1;
    contain: inline-size;
    font-size: inherit;
  }
  small {
    grid-column: 1 / -1;
    font-size: 12px;
    line-height: 18px;
  }
  svg {
    width: 100%;
    height: 18px;
    overflow: visible;
    color: var(--adapting);
  }
  path {
    fill: none;
    stroke: currentColor;
    stroke-width: 1.5;
    stroke-linecap: round;
    stroke-linejoin: round;
    vector-effect: non-scaling-stroke;
  }
  .old > :is(b, svg) {
    color: var(--ink3);
  }
  button {
    align-self: start;
    margin-left: -9px;
  }
  .problem {
    display: -webkit-box;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    line-clamp: 2;
    overflow: hidden;
    font-size: 12px;
  }
  .contact {
    margin-top: auto;
  }
</style>
