<!-- Mark.svelte: the mark of a node's state, as it is in a world. -->
<script lang="ts">
  import { LOOKS } from "./looks";

  let { state }: { state: number } = $props();
  const look = $derived(LOOKS[state]!);
</script>

<svg width="14" height="14" viewBox="-7 -7 14 14" aria-hidden="true" style:--own="var({look.colour})">
  <path class={{ hollow: look.isHollow }} d={look.path} />
</svg>

<style>
  path {
    fill: var(--own);
  }
  .hollow {
    fill: none;
    stroke: var(--own);
    stroke-width: 1.5;
  }
</style>
