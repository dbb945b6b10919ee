<!-- Totals.svelte: how many were not calm, and what went out, since this page is open. -->
<script lang="ts">
  import { count, lasted } from "../words";
  import { STEP } from "./history";
  import { memory } from "./memory.svelte";
  import { spanOf, summaries } from "./panels";
  import Plot from "./Plot.svelte";

  /** What the right end is called. */
  let { now }: { now: string } = $props();

  const span = $derived(spanOf(memory, []));
  const panels = $derived(summaries(memory, span).slice(0, 2));
  const most = $derived(Math.max(...panels[1]!.values.filter((value) => value > 0), 0));
</script>

{#each panels as panel (panel.id)}
  <section class={panel.id}>
    <h2>
      {panel.name}
      <span>{panel.id === "sent" ? (most > 0 ? `up to ${count(Math.round(most))}` : "") : panel.note}</span>
    </h2>
    <div class="place"><Plot {panel} /></div>
    <p class="axis">
      <span>{lasted((span * STEP) / 1000)} ago</span><span>{now}</span>
    </p>
  </section>
{/each}

<style>
  .sent {
    grid-column: 2 / -1;
  }
  h2 {
    margin-bottom: 6px;
    font-weight: 600;
  }
  h2 span {
    margin-left: 4px;
    font-weight: 400;
    color: var(--ink3);
  }
  .place {
    display: flex;
    height: 48px;
  }
  .axis {
    display: flex;
    justify-content: space-between;
    font-size: 12px;
    color: var(--ink3);
  }
  @media (max-width: 1199px), (max-height: 719px) {
    section {
      display: none;
    }
  }
</style>
