<!-- Choice.svelte: a drop-down list of names from the user's data. -->
<script lang="ts">
  interface Props {
    label: string;
    value: string;
    options: string[];
    text?: (option: string) => string;
    choose: (option: string) => unknown;
  }
  let { label, value, options, text = String, choose }: Props = $props();
</script>

<select aria-label={label} {value} onchange={(event) => choose(event.currentTarget.value)}>
  {#each new Set([...options, value]) as option (option)}
    <option value={option}>{text(option)}</option>
  {/each}
</select>

<style>
  select {
    appearance: auto;
    min-width: 0;
    max-width: min(100%, 320px);
    border-color: var(--calm);
    color: var(--ink);
    text-overflow: ellipsis;
  }
</style>
