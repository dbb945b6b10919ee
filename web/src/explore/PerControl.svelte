<!-- PerControl.svelte: chooses between a counter's readings and its increase per period. -->
<script lang="ts">
  import type { Line } from "./panels";
  import { idOf, PERS } from "./series";
  import type { View } from "./view";

  interface Props {
    lines: Line[];
    view: View;
    onchange: (change: Partial<View>) => void;
  }
  const { lines, view, onchange }: Props = $props();

  const { per, series } = $derived(lines[0]!);

  /** The recorder may not know a counter, for example from imported history. */
  function mostlyRises({ buckets, states }: Line): boolean {
    const signs = buckets.slice(1).map((bucket, i) => Math.sign(bucket[3] - buckets[i]![3]));
    return !states && signs.filter((sign) => sign > 0).length > 2 * signs.filter((sign) => sign < 0).length && buckets.every(([, min]) => min >= 0);
  }

  function choose(value: string): void {
    const ids = lines.map((line) => idOf(line.series));
    onchange({ series: view.series.map((one) => (ids.includes(idOf(one)) ? { ...one, per: PERS.find((name) => name === value) } : one)) });
  }
</script>

{#if series.per || lines.some((line) => line.isCounter || mostlyRises(line))}
  <select aria-label="Counter display" value={series.per ?? ""} onchange={({ currentTarget }) => choose(currentTarget.value)}>
    <option value="">Automatic{series.per ? "" : per ? `: per ${per}` : ": readings"}</option>
    {#each PERS as value (value)}<option {value}>{value === "reading" ? "Readings" : `Bars per ${value}`}</option>{/each}
  </select>
{/if}

<style>
  select {
    appearance: auto;
  }
</style>
