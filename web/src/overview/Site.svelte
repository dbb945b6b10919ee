<!-- Site.svelte: the summary, the pinned charts and one page of devices. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { SvelteSet } from "svelte/reactivity";
  import { address } from "../address.svelte";
  import { recorderNow } from "../behaviour";
  import { connection } from "../connection.svelte";
  import { activeAlerts, groupedOutages } from "../health/alerts";
  import { readSensors, type Sensor } from "../health/archive";
  import { Polled } from "../health/polled.svelte";
  import PinnedCharts from "../pins/PinnedCharts.svelte";
  import type { Said } from "../recorder";
  import { diskWarning, loadFigures, type Figures } from "../storage/figures";
  import { count } from "../words";
  import { arrangeCards, collapsedRows, filterCards, type Card } from "./cards";
  import DeviceCard from "./DeviceCard.svelte";
  import { awaitedDevices, conditionFinder, currentDevices, groupDevices } from "./devices";
  import FirstSteps from "./FirstSteps.svelte";
  import { loadSparklines, periodOf, type Sparkline } from "./sparklines";
  import Summary from "./Summary.svelte";

  const { said }: { said: Said } = $props();

  const PAGE_SIZE = 24;
  const sensors = new Polled<Sensor[]>();
  const lines = new Polled<Map<string, Sparkline>>();
  const storage = new Polled<Figures>();
  const expanded = new SvelteSet<string>();
  let heading = $state<HTMLElement>();

  const isLive = $derived(connection.state === "live");
  const stored = $derived(groupDevices(sensors.value ?? []));
  const devices = $derived(sensors.value && currentDevices(stored));
  /** Advances with each new status. */
  const now = $derived(said && devices ? recorderNow() : 0);
  const alerts = $derived(activeAlerts(said));
  const conditionOf = $derived(conditionFinder([...alerts, ...groupedOutages(said)], said));
  const ruleStates = $derived(said.rules.map(({ pending, firing }) => [pending, firing]).join());
  const cards = $derived(devices?.length ? arrangeCards([...devices, ...awaitedDevices(stored, said)], conditionOf) : []);

  const filter = $derived(address.get("filter") ?? "");
  const matching = $derived(filterCards(cards, filter));
  const pageCount = $derived(Math.ceil(matching.length / PAGE_SIZE));
  const page = $derived(Math.max(Math.min(address.number("page") ?? 1, pageCount), 1));
  const shown = $derived(matching.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE).map(layOut));
  const plotted = $derived(JSON.stringify(shown.map((one) => [one.card.id, one.period, one.sensors.map(({ name }) => name)])));

  // A rule must not seem to fire on the value before.
  $effect(() => {
    void ruleStates;
    sensors.hurry();
  });
  $effect(() => (isLive ? sensors.start(readSensors) : undefined));
  $effect(() => (isLive ? storage.start(loadFigures, 600000) : undefined));
  $effect(() => {
    void plotted;
    if (!isLive) return;
    let stop: (() => void) | undefined;
    // Typing a filter would otherwise start a query for each letter.
    const timer = setTimeout(
      () => (stop = lines.start((signal) => loadSparklines(shown, signal), 30000)),
      untrack(() => filter) ? 200 : 0,
    );
    return () => {
      clearTimeout(timer);
      stop?.();
    };
  });

  function layOut(card: Card) {
    const rows = expanded.has(card.id) ? card.rows : collapsedRows(card);
    const sensors = rows.map(({ sensor }) => sensor);
    return { card, rows, sensors, period: periodOf({ sensors }) };
  }

  function turnTo(number: number): void {
    address.note("page", number > 1 ? String(number) : null);
    heading?.scrollIntoView({ block: "nearest" });
  }

  function setFilter(text: string): void {
    address.note("filter", text || null);
    address.note("page", null);
  }
</script>

<Summary {said} {alerts} {devices} {now} diskWarning={storage.value ? diskWarning(storage.value) : ""} isKnown={isLive && !sensors.error} />
{#if isLive && (sensors.error || lines.error)}
  <p class="panel" role="alert">Cannot query the archive: {sensors.error || lines.error}</p>
{/if}
<PinnedCharts />
{#if cards.length > 0}
  <div class="bar" bind:this={heading}>
    <h2>Devices</h2>
    <input class="field" type="search" placeholder="Filter by name, field or state" aria-label="Filter devices" bind:value={() => filter, setFilter} />
  </div>
  <div class="cards">
    {#each shown as { card, rows, period } (card.id)}
      <DeviceCard {card} {rows} {period} lines={lines.value} {now} ontoggle={() => expanded.delete(card.id) || expanded.add(card.id)} />
    {:else}
      <p>No device matches this filter.</p>
    {/each}
  </div>
  {#if pageCount > 1}
    <div class="bar pager">
      <button class="framed" disabled={page === 1} onclick={() => turnTo(page - 1)}>Previous</button>
      <p>{count((page - 1) * PAGE_SIZE + 1)} to {count((page - 1) * PAGE_SIZE + shown.length)} of {count(matching.length)}</p>
      <button class="framed" disabled={page === pageCount} onclick={() => turnTo(page + 1)}>Next</button>
    </div>
  {/if}
{:else if devices}
  <FirstSteps />
{/if}

<style>
  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    justify-content: space-between;
    gap: 4px 20px;
  }
  h2 {
    font-size: 15px;
    font-weight: 600;
  }
  .pager {
    justify-content: center;
  }
  input {
    flex: 0 1 260px;
  }
  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(340px, 100%), 1fr));
    grid-auto-rows: minmax(4px, auto);
    align-items: start;
    column-gap: 12px;
  }
</style>
