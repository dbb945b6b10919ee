<!-- SensorRow.svelte: the name, recent course and latest value of one series. -->
<script lang="ts">
  import { display, withUnit } from "../display.svelte";
  import { valueText } from "../health/values";
  import { LOOKS } from "../states";
  import { roughlyAgo } from "../words";
  import { timestamp } from "../zone.svelte";
  import { worstState, type Row } from "./cards";
  import Reasons from "./Reasons.svelte";
  import Sparkline from "./Sparkline.svelte";
  import type { Sparkline as Line } from "./sparklines";

  interface Props {
    row: Row;
    label: string;
    href: string;
    line: Line | undefined;
    now: number;
    /** False if the card already gives it. */
    showsAge: boolean;
  }
  const { row, label, href, line, now, showsAge }: Props = $props();

  const { sensor } = $derived(row);
  const { unit } = $derived(display.of(sensor));
  const state = $derived(worstState(row));
  const text = $derived(valueText(sensor, 6).slice(0, 300));
</script>

<li
  class={{ marked: state, old: sensor.isOverdue }}
  style:--state={state && `var(${LOOKS[state].colour})`}
  title="{sensor.stream}:{sensor.name} was {withUnit(text, unit)} at {timestamp(sensor.time)}"
>
  <a {href}>{#each label.split(/(?<=[._/])/) as part, i (i)}{part}<wbr />{/each}</a>
  {#if line}<Sparkline {line} />{/if}
  <p><b>{text}</b> {unit}</p>
  <Reasons condition={row} {now} isOverdue={sensor.isOverdue} />
  {#if sensor.isOverdue && showsAge}<small>Last reading {roughlyAgo((now - sensor.time) / 1000)}</small>{/if}
</li>

<style>
  li {
    position: relative;
    display: grid;
    grid-column: 1 / -1;
    grid-template-columns: subgrid;
    align-items: center;
    margin: 0 -8px;
    padding: 6px 8px;
    border-radius: 8px;
  }
  li:hover {
    background: var(--bg);
  }
  li.marked {
    --sparkline: var(--state);
    background: color-mix(in srgb, var(--state) 9%, var(--raised));
  }
  a {
    text-decoration: none;
    text-wrap: balance;
  }
  /* The whole row is the link. */
  a::after {
    content: "";
    position: absolute;
    inset: 0;
  }
  p {
    grid-column: 3;
    overflow: hidden;
    color: var(--ink2);
    text-align: right;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  b {
    color: var(--state, var(--ink));
    font-size: 14px;
    font-weight: 600;
  }
  small {
    grid-column: 1 / -1;
    margin-top: 2px;
    font-size: 12px;
  }
  .old {
    --sparkline: var(--calm);
  }
  small,
  .old b {
    color: var(--ink2);
    font-weight: 400;
  }
</style>
