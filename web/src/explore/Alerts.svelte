<!-- Alerts.svelte: lists the alerts that the charts mark. -->
<script lang="ts">
  import Status from "../marks/Status.svelte";
  import { count } from "../words";
  import { timeLabel } from "../zone.svelte";
  import { isFault, reasonOf, subjectOf, textOf } from "./appearance";
  import type { Alert, Naming, Range } from "./series";

  interface Props {
    alerts: Alert[];
    range: Range;
    naming: Naming | undefined;
    onzoom: (range: Range) => void;
  }
  const { alerts, range, naming, onzoom }: Props = $props();

  let limit = $state(4);
  const faultsFirst = $derived([...alerts].sort((a, b) => +isFault(b) - +isFault(a)));

  function period({ start_ms, end_ms }: Alert): string {
    const start = timeLabel(start_ms);
    if (end_ms === null) return `since ${start}`;
    return end_ms === start_ms ? `at ${start}` : `${start} to ${timeLabel(end_ms)}`;
  }

  /** The text, after the series and the period unless it already contains them. */
  function describe(alert: Alert): string {
    const [name, text] = [subjectOf(alert, naming), textOf(alert, naming)];
    const hasPeriod = alert.end_ms === null && text.includes(period(alert));
    const start = [!text.includes(name) && name, !hasPeriod && period(alert)];
    return [start.filter(Boolean).join(" "), text].filter(Boolean).join(": ");
  }

  function zoom({ start_ms, end_ms }: Alert): void {
    const end = end_ms ?? range.to;
    const margin = Math.max((end - start_ms) / 4, (range.to - range.from) / 40);
    onzoom({ from: start_ms - margin, to: end + margin });
  }
</script>

<ul aria-label="Alerts">
  {#each faultsFirst.slice(0, limit) as alert, i (i)}
    <li>
      <Status state={reasonOf(alert)} label={reasonOf(alert) === "rule" && alert.end_ms !== null ? "Rule fired" : undefined} />
      <span>{describe(alert)}</span>
      <button class="quiet" onclick={() => zoom(alert)}>Zoom</button>
    </li>
  {/each}
</ul>
{#if alerts.length > limit}
  <p>
    <button class="quiet" onclick={() => (limit += 100)}>
      Show more of {count(alerts.length)} alerts
    </button>
  </p>
{/if}

<style>
  li {
    display: grid;
    grid-template-columns: minmax(96px, auto) 1fr auto;
    align-items: baseline;
    gap: 8px;
    overflow-wrap: anywhere;
  }
  @media (max-width: 700px) {
    li {
      grid-template-columns: 1fr auto;
      gap: 0;
    }
    span {
      grid-area: 2 / span 2;
    }
  }
</style>
