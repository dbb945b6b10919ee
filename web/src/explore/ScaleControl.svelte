<!-- ScaleControl.svelte: sets the y range of one chart. -->
<script lang="ts">
  import { parseScale, ROBUST, Y_EXPECTED } from "./y_range";

  const { scale, onscale }: { scale: string; onscale: (scale: string) => void } = $props();

  /** Changes only with the value, so that live data does not overwrite the user's typing. */
  const applied = $derived(scale);
  let limits = $derived(applied.includes("..") ? applied.split("..") : ["", ""]);
  const typed = $derived(limits.some(Boolean) ? limits.join("..") : "");

  function change(index: number, text: string): void {
    limits = limits.map((old, i) => (i === index ? text.trim().replace(/\.$/, "") : old));
    if (parseScale(typed)) onscale(typed);
  }
</script>

{#if !parseScale(typed)}<span role="alert">Invalid y range: expected {Y_EXPECTED}.</span>{/if}
{#if applied.includes("..")}<button class="quiet" onclick={() => onscale("")}>Reset y</button>{/if}
{#each ["y min", "y max"] as label, i (label)}
  <input
    class="optional"
    type="text"
    aria-label={label}
    placeholder={label}
    value={limits[i]}
    onchange={({ currentTarget }) => change(i, currentTarget.value)}
  />
{/each}
<label class="optional">
  <input type="checkbox" checked={applied === ROBUST} onchange={() => onscale(applied === ROBUST ? "" : ROBUST)} />
  Ignore outliers
</label>

<style>
  [type="text"] {
    width: 60px;
    height: 24px;
  }
  ::placeholder {
    color: var(--ink3);
  }
  label {
    display: flex;
    align-items: center;
    gap: 2px;
  }
</style>
