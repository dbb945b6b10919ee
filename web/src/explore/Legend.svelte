<!-- Legend.svelte: names the colours. Pointing highlights an entry, and a click isolates it. -->
<script lang="ts">
  import { colourOf } from "./appearance";

  interface Props {
    /** A timeline has the colours of its states instead of a line. */
    legend: { entry: string; title: string; hasLine: boolean }[];
    only: string[];
    focus: string | undefined;
    onchange: (only: string[]) => void;
  }
  let { legend, only, focus = $bindable(), onchange }: Props = $props();

  const entries = $derived(legend.map(({ entry }) => entry));

  function choose(entry: string, { shiftKey, ctrlKey, metaKey }: MouseEvent): void {
    const shown = only.length > 0 ? only : entries;
    const toggled = entries.filter((one) => shown.includes(one) !== (one === entry));
    const next = shiftKey || ctrlKey || metaKey || toggled.length === 0 ? toggled : [entry];
    if (focus) focus = undefined;
    onchange(next.length < entries.length ? next : []);
  }
</script>

<div role="group" aria-label="Legend">
  {#each legend as { entry, title, hasLine }, i (entry)}
    <button
      aria-pressed={only.includes(entry)}
      class={{ hidden: only.length > 0 && !only.includes(entry) }}
      title="{entry}: click to isolate, Shift-click to show or hide"
      onclick={(event) => choose(entry, event)}
      onpointerenter={({ pointerType }) => pointerType === "mouse" && (focus = entry)}
      onpointerleave={() => (focus = undefined)}
    >
      <i style:color={hasLine ? colourOf(i) : "var(--border)"}></i>{title}
    </button>
  {/each}
  {#if only.length > 0}<button class="framed" onclick={() => onchange([])}>Show all</button>{/if}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    max-height: 108px;
    overflow: auto;
  }
  button {
    height: 24px;
    padding: 0 6px;
    overflow: hidden;
    text-overflow: ellipsis;
    font-size: 12px;
    font-weight: 400;
    outline-offset: -2px;
  }
  i {
    display: inline-block;
    width: 10px;
    height: 10px;
    margin-right: 5px;
    border: 5px solid;
    border-radius: 3px;
    forced-color-adjust: none;
  }
  .hidden {
    color: var(--ink2);
  }
  .hidden i {
    border-width: 1px;
  }
</style>
