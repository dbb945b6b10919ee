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
  import { loadPreference, savePreference } from "../preference";
  import type { Said } from "../recorder";
  import { diskWarning, loadFigures, type Figures } from "../storage/figures";
  import { count } from "../words";
  import { access } from "../writer.svelte";
  import { arrangeCards, arrangeSections, collapsedRows, filterCards, sliceSections, splitEntities, type Card } from "./cards";
  import DeviceCard from "./DeviceCard.svelte";
  import { awaitedDevices, conditionFinder, currentDevices, groupDevices } from "./devices";
  import DeviceTable from "./DeviceTable.svelte";
  import FirstSteps from "./FirstSteps.svelte";
  import { loadSparklines, periodOf, type Sparkline } from "./sparklines";
  import Summary from "./Summary.svelte";

  const { said }: { said: Said } = $props();

  const PAGE_SIZES = { cards: 24, table: 200 };
  const VIEW_KEY = "qres-overview";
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
  /** Unless the user has chosen, the table appears if only it has room for all devices on one page. */
  const view = $derived.by(() => {
    const chosen = address.get("view") ?? loadPreference(VIEW_KEY);
    if (chosen === "cards" || chosen === "table") return chosen;
    return cards.length > PAGE_SIZES.cards && splitEntities(cards).length <= PAGE_SIZES.table ? "table" : "cards";
  });
  const pageSize = $derived(PAGE_SIZES[view]);
  const matching = $derived(view === "table" ? splitEntities(filterCards(cards, filter)) : filterCards(cards, filter));
  const sections = $derived(
    view === "table" || cards.some(({ group }) => group) ? arrangeSections(matching) : [{ heading: "", isUrgent: false, cards: matching }],
  );
  const pageCount = $derived(Math.ceil(matching.length / pageSize));
  const page = $derived(Math.max(Math.min(address.number("page") ?? 1, pageCount), 1));
  const paged = $derived(sliceSections(sections, (page - 1) * pageSize, pageSize));
  const laidOut = $derived(view === "cards" ? paged.map((section) => ({ ...section, cards: section.cards.map(layOut) })) : []);
  const shown = $derived(laidOut.flatMap(({ cards }) => cards));
  const plotted = $derived(JSON.stringify(shown.map((one) => [one.card.id, one.period, one.sensors.map(({ name }) => name)])));

  // A rule must not seem to fire on the value before.
  $effect(() => {
    void ruleStates;
    sensors.hurry();
  });
  $effect(() => (isLive ? sensors.start(readSensors) : undefined));
  $effect(() => (isLive && access.readsAll ? storage.start(loadFigures, 600000) : undefined));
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

  function setView(name: string): void {
    savePreference(VIEW_KEY, name);
    address.note("view", name);
    address.note("page", null);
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
{#if access.readsAll}<PinnedCharts />{/if}
{#if cards.length > 0}
  <div class="bar" bind:this={heading}>
    <h2>Devices</h2>
    <div role="group" aria-label="View">
      <button class="quiet" aria-pressed={view === "cards"} onclick={() => setView("cards")}>Cards</button>
      <button class="quiet" aria-pressed={view === "table"} onclick={() => setView("table")}>Table</button>
    </div>
    <input class="field" type="search" placeholder="Filter by name, group, field or state" aria-label="Filter devices" bind:value={() => filter, setFilter} />
  </div>
  {#if matching.length === 0}
    <p>No device matches this filter.</p>
  {:else if view === "table"}
    <DeviceTable sections={paged} {now} />
  {/if}
  {#each laidOut as section, i (i)}
    {#if section.heading}<h2>{section.heading}</h2>{/if}
    <div class="cards">
      {#each section.cards as { card, rows, period } (card.id)}
        {const ontoggle = $derived(() => expanded.delete(card.id) || expanded.add(card.id))}
        <DeviceCard {card} {rows} {period} lines={lines.value} {now} showsGroup={section.isUrgent} {ontoggle} />
      {/each}
    </div>
  {/each}
  {#if pageCount > 1}
    <div class="bar pager">
      <button class="framed" disabled={page === 1} onclick={() => turnTo(page - 1)}>Previous</button>
      <p>{count((page - 1) * pageSize + 1)} to {count(Math.min(page * pageSize, matching.length))} of {count(matching.length)}</p>
      <button class="framed" disabled={page === pageCount} onclick={() => turnTo(page + 1)}>Next</button>
    </div>
  {/if}
{:else if devices && access.readsAll}
  <FirstSteps />
{:else if devices}
  <p class="panel">The streams of this token have no readings yet.</p>
{/if}

<style>
  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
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
    margin-left: auto;
  }
  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(340px, 100%), 1fr));
    gap: 12px;
  }
</style>
