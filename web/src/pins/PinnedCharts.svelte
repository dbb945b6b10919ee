<!-- PinnedCharts.svelte: draws the pinned views, and renames or removes them. -->
<script lang="ts">
  import { connection } from "../connection.svelte";
  import { Polled } from "../health/polled.svelte";
  import { access } from "../writer.svelte";
  import { pins, type Pin } from "./pins.svelte";

  /** Each chart queries the recorder, and pushes the devices further down. */
  const SHOWN_MAX = 6;
  const loading = new Polled<void>();
  let showsAll = $state(false);
  let error = $state("");
  const list = $derived(pins.list ?? []);
  const isLive = $derived(connection.state === "live");

  $effect(() => (isLive ? loading.start((signal) => pins.load(signal), 10000) : undefined));

  function report(change: Promise<void>): void {
    error = "";
    change.catch((cause: Error) => (error = `Cannot change the pin: ${cause.message}`));
  }

  function rename({ view, title }: Pin): void {
    const typed = prompt("Title of the chart", title)?.trim();
    if (typed) report(pins.add(view, typed));
  }
</script>

{#if error || (isLive && loading.error)}
  <p class="panel" role="alert">{error || `Cannot load the pinned charts: ${loading.error}`}</p>
{/if}
{#if list.length > 0}
  <section aria-label="Pinned charts">
    {#each showsAll ? list : list.slice(0, SHOWN_MAX) as pin (pin.view)}
      <div class="panel pin">
        <div class="title">
          <h2><a href="#explore?{pin.view}">{pin.title}</a></h2>
          {#if access.mayConfigure}
            <button class="quiet" aria-label="Rename {pin.title}" onclick={() => rename(pin)}>Rename</button>
            <button class="quiet" aria-label="Unpin {pin.title}" onclick={() => report(pins.remove(pin.view))}>Unpin</button>
          {/if}
        </div>
        {#await import("../explore/Embedded.svelte") then { default: Embedded }}
          <Embedded query={pin.view} />
        {:catch}
          <p>The chart could not be loaded. Reload the page.</p>
        {/await}
      </div>
    {/each}
  </section>
  {#if list.length > SHOWN_MAX}
    <button class="framed more" aria-expanded={showsAll} onclick={() => (showsAll = !showsAll)}>
      {showsAll ? "Show fewer charts" : `Show all ${list.length} pinned charts`}
    </button>
  {/if}
{/if}

<style>
  section {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(380px, 100%), 1fr));
    gap: 12px;
  }
  .pin {
    display: flex;
    flex-direction: column;
  }
  .pin:not(:has(:global(.short))) {
    min-height: 274px;
  }
  /* The pin's title replaces that of its only chart. */
  .pin :global(figure:only-of-type figcaption b) {
    display: none;
  }
  .title {
    display: flex;
    align-items: center;
    min-height: 28px;
    margin-right: -8px;
  }
  h2 {
    flex: 1;
  }
  a:not(:hover) {
    text-decoration: none;
  }
  .more {
    align-self: center;
  }
</style>
