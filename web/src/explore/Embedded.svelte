<!-- Embedded.svelte: draws a view of Explore on another page, live and without the toolbar. -->
<script lang="ts">
  import Charts from "./Charts.svelte";
  import { Loader } from "./loader.svelte";
  import { recorderSource } from "./recorder_source";
  import { readView } from "./view";

  const { query }: { query: string } = $props();

  let width = $state(0);
  /** Changes only with the value, so that reloading the pins keeps an isolated series. */
  const text = $derived(query);
  let view = $derived(readView(text, [], recorderSource.axis));
  const loader = new Loader(() => [recorderSource, view, Math.ceil(width / 200) * 200]);
  const isShort = $derived(!loader.data?.sheets && loader.data?.traces.every(({ states }) => states));
</script>

<div class={["embedded", { short: isShort }]} aria-busy={loader.isBusy || width === 0} bind:offsetWidth={width}>
  {#each [...view.problems, loader.error].filter(Boolean) as error, i (i)}<p role="alert">{error}</p>{/each}
  {#if view.query === undefined && view.series.length === 0}
    <p>This view names no field. Open it in Explore and pin a chart.</p>
  {:else if loader.data}
    <Charts data={loader.data} {view} onchange={(change) => (view = { ...view, ...change })} />
  {/if}
</div>

<style>
  div {
    --table-height: 240px;
    flex: 1;
    display: flex;
    flex-direction: column;
    gap: 8px;
    min-width: 0;
    min-height: 220px;
  }
  .short {
    min-height: 0;
  }
  [role="alert"] {
    color: var(--fault);
  }
</style>
