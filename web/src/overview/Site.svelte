<!-- Site.svelte: the summary, the pinned charts and one page of devices. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { SvelteSet } from "svelte/reactivity";
  import { address } from "../address.svelte";
  import { connection } from "../connection.svelte";
  import { SensorReader, type Sensor } from "../health/archive";
  import { Polled } from "../health/polled.svelte";
  import Status from "../marks/Status.svelte";
  import PinnedCharts from "../pins/PinnedCharts.svelte";
  import type { Said } from "../recorder";
  import { diskWarning, loadFigures, type Figures } from "../storage/figures";
  import { count, some } from "../words";
  import DeviceCard from "./DeviceCard.svelte";
  import { assess, filterCards, groupDevices, isHandled, shownSensors } from "./devices";
  import { loadSparklines, periodOf, type Sparkline } from "./sparklines";

  const { said }: { said: Said } = $props();

  const PAGE_SIZE = 24;
  const NAMED_MAX = 4;
  const reader = new SensorReader();
  const sensors = new Polled<Sensor[]>();
  const lines = new Polled<Map<string, Sparkline>>();
  const storage = new Polled<Figures>();
  const expanded = new SvelteSet<string>();
  let heading = $state<HTMLElement>();

  const isLive = $derived(connection.state === "live");
  const devices = $derived(sensors.value && groupDevices(sensors.value));
  const now = $derived(said.time + (devices ? reader.clockOffset : 0));
  const { cards, others } = $derived(devices ? assess(devices, said) : { cards: [], others: [] });
  const urgent = $derived(cards.filter(({ need }) => need === "attention"));
  const open = $derived(others.filter((one) => !isHandled(one)));
  const handledCount = $derived(cards.filter(({ need }) => need === "handled").length + others.length - open.length);
  const waitingCount = $derived(cards.filter(({ need }) => need === "waiting").length);
  const idleRules = $derived(said.rules.filter(({ problem }) => problem));
  const disk = $derived(storage.value && diskWarning(storage.value));

  const filter = $derived(address.get("filter") ?? "");
  const matching = $derived(filterCards(cards, filter));
  const pageCount = $derived(Math.ceil(matching.length / PAGE_SIZE));
  const page = $derived(Math.max(Math.min(address.number("page") ?? 1, pageCount), 1));
  const shown = $derived(
    matching
      .slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)
      .map((card) => ({ card, period: periodOf(card), sensors: shownSensors(card, expanded.has(card.id)) })),
  );
  const plotted = $derived(JSON.stringify(shown.map((one) => [one.card.id, one.period, one.sensors.map(({ field }) => field)])));

  const [colour, verdict] = $derived.by(() => {
    const otherCount = open.length + (disk ? 1 : 0);
    const subjects = [
      urgent.length > 0 && some(urgent.length, "device"),
      otherCount > 0 && some(otherCount, urgent.length > 0 ? "other problem" : "problem"),
    ].filter(Boolean);
    if (!isLive || sensors.error) return ["--calm", "The current state is unknown"];
    if (!devices) return ["--calm", "Loading…"];
    if (subjects.length > 0) return ["--fault", `${subjects.join(" and ")} ${urgent.length + otherCount > 1 ? "need" : "needs"} attention`];
    if (idleRules.length > 0 && devices.length > 0) return ["--prestorm", `${some(idleRules.length, "rule")} not in effect`];
    if (handledCount > 0) return ["--prestorm", "No new problems"];
    return devices.length > 0 ? ["--ok", "All is well"] : ["--calm", "No readings yet"];
  });
  const totals = $derived(
    [
      cards.length > 0 && `${some(cards.length, "device")} in total`,
      handledCount > 0 && `${count(handledCount)} acknowledged or silenced`,
      waitingCount > 0 && `${count(waitingCount)} waiting for data`,
    ].filter(Boolean),
  );

  $effect(() => (isLive ? sensors.start((signal) => reader.read(signal)) : undefined));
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

  function turnTo(number: number): void {
    address.note("page", number > 1 ? String(number) : null);
    heading?.scrollIntoView({ block: "nearest" });
  }

  function setFilter(text: string): void {
    address.note("filter", text || null);
    address.note("page", null);
  }
</script>

<section class="verdict" aria-label="Summary">
  <div aria-live="polite"><h2 style:--state="var({colour})">{verdict}</h2></div>
  <p class="totals">{totals.join(", ")}</p>
  <ul>
    {#each urgent.slice(0, NAMED_MAX) as { id, key, states, title, problems: [first] } (id)}
      <li><Status state={first?.state ?? states[0]!} /> {key && first?.noun === "sensor" ? first.subject : title}</li>
    {/each}
    {#each open.slice(0, NAMED_MAX) as { state, subject, text }, i (i)}<li><Status {state} /> {subject}: {text}</li>{/each}
    {#each idleRules.slice(0, NAMED_MAX) as { name, problem } (name)}<li>Rule {name}: {problem}</li>{/each}
    {#if disk}<li><Status state="trouble" /> {disk}</li>{/if}
    {#if urgent.length + open.length > 0 || disk}<li><a href="#health">Details in Health</a></li>{/if}
  </ul>
</section>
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
    {#each shown as one (one.card.id)}
      <DeviceCard {...one} lines={lines.value} {now} ontoggle={() => expanded.delete(one.card.id) || expanded.add(one.card.id)} />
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
  <p class="panel">Each device appears here when it sends its first reading.</p>
{/if}

<style>
  .verdict,
  ul,
  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 4px 20px;
    overflow-wrap: anywhere;
  }
  .verdict h2 {
    font-size: clamp(18px, 5vw, 24px);
    line-height: 32px;
    letter-spacing: -0.01em;
  }
  .verdict h2::before {
    content: "";
    display: inline-block;
    width: 14px;
    height: 14px;
    margin-right: 10px;
    border-radius: 50%;
    background: var(--state);
  }
  h2 {
    font-weight: 600;
  }
  ul {
    flex-basis: 100%;
  }
  ul,
  .totals {
    color: var(--ink2);
  }
  .bar {
    justify-content: space-between;
  }
  .pager {
    justify-content: center;
  }
  input {
    flex: 0 1 260px;
  }
  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(280px, 100%), 1fr));
    gap: 12px;
  }
</style>
