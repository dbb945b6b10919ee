<!-- ZonePicker.svelte: selects the time zone of all pages. -->
<script lang="ts">
  import { LOCAL_ZONE, zone } from "./zone.svelte";

  /** Several hundred options would slow down every page, so they are added on first use. */
  let all = $state.raw<string[]>([]);
  const load = () => (all = Intl.supportedValuesOf("timeZone"));
  const settings = $derived(new Set(["local", "UTC", ...all, zone.setting]));
  const spaced = (name: string): string => name.replaceAll("_", " ");
</script>

<div title="Time zone: {zone.name}">
  <span aria-hidden="true">{zone.setting === "local" ? "Local time" : spaced(zone.name.split("/").at(-1)!)} ▾</span>
  <select aria-label="Time zone" onfocus={load} onpointerenter={load} bind:value={() => zone.setting, zone.choose}>
    {#each settings as value (value)}
      <option {value}>{spaced(value === "local" ? `Local time (${LOCAL_ZONE})` : value)}</option>
    {/each}
  </select>
</div>

<style>
  div {
    position: relative;
    padding: 5px 8px;
    border-radius: 6px;
    color: var(--ink2);
    font-weight: 500;
    white-space: nowrap;
  }
  div:hover {
    color: var(--ink);
    background: var(--line);
  }
  /* The list has full names, and the header has room only for the city. */
  select {
    position: absolute;
    inset: 0;
    width: 100%;
    opacity: 0;
  }
  div:has(:focus-visible) {
    outline: 2px solid var(--ink);
    outline-offset: 2px;
  }
</style>
