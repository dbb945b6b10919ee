<!-- QueryBox.svelte: edits and runs InfluxQL. -->
<script lang="ts">
  import type { Snippet } from "svelte";

  const { query, onrun, children }: { query: string; onrun: (query: string) => void; children: Snippet } = $props();

  /** Changes only with the value, so that live data does not overwrite the user's typing. */
  const applied = $derived(query);
  let text = $derived(applied);
</script>

<textarea
  aria-label="InfluxQL"
  rows="3"
  spellcheck="false"
  autocapitalize="off"
  style:font-family="ui-monospace, monospace"
  bind:value={text}
  onkeydown={({ key, ctrlKey, metaKey }) => key === "Enter" && (ctrlKey || metaKey) && onrun(text)}
></textarea>
<div>
  <button class="framed" onclick={() => onrun(text)}>Run</button>
  <p>Read-only InfluxQL. Ctrl+Enter runs it. $timeFilter and $interval follow the time range.</p>
  {#if text === applied}{@render children()}{/if}
</div>

<style>
  textarea {
    resize: vertical;
  }
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px;
  }
  p {
    flex: 1 200px;
    font-size: 12px;
    color: var(--ink3);
  }
</style>
