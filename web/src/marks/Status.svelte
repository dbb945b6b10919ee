<!-- Status.svelte: the symbol and label of a condition. -->
<script lang="ts">
  import { LOOKS, type State } from "../states";

  let { state, label }: { state: State; label?: string | undefined } = $props();
  const look = $derived(LOOKS[state]);
</script>

<span>
  <svg style:color="var({look.colour})" width="14" height="14" viewBox="-7 -7 14 14" aria-hidden="true">
    <path class={{ hollow: look.isHollow }} d={look.path} />
  </svg>{label ?? look.label}
</span>

<style>
  span {
    margin-right: 8px;
    white-space: nowrap;
    display: inline-block;
  }
  svg {
    display: inline;
    margin-right: 6px;
    vertical-align: -2px;
    fill: currentColor;
  }
  .hollow {
    fill: none;
    stroke: currentColor;
    stroke-width: 1.75;
  }
</style>
