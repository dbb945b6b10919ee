<!-- SourcePicker.svelte: selects the sample, a file or a stream of the recorder. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import Choice from "./Choice.svelte";
  import { source } from "./source.svelte";
  import { keyLabel } from "./stream";

  let { children }: { children?: Snippet } = $props();

  const kind = $derived(source.recording?.kind);
  const error = $derived(source.streamError || source.error);
  let input: HTMLInputElement;

  function open(files: FileList | null | undefined): void {
    if (files?.[0]) void source.useFile(files[0]);
    input.value = ""; // so that the same file can be opened again
  }
  function drop(event: DragEvent): void {
    event.preventDefault();
    open(event.dataTransfer?.files);
  }
</script>

<svelte:window ondragover={(event) => event.preventDefault()} ondrop={drop} />

<div class="source" role="group" aria-label="Data source">
  <button class="framed" aria-pressed={kind === "sample"} onclick={() => source.useSample()}>
    Sample
  </button>
  <button
    class="framed"
    aria-pressed={kind === "file"}
    title="Choose or drop a .qres or CSV file; it is not uploaded"
    onclick={() => input.click()}>Open file</button
  >
  <button class="framed" aria-pressed={kind === "stream"} onclick={() => source.useStream()}>
    Live stream
  </button>
  <input type="file" hidden bind:this={input} onchange={() => open(input.files)} />
  {#if source.live}
    <Choice
      label="Stream"
      value={source.live.key}
      options={source.keys}
      text={keyLabel}
      choose={(key) => source.useStream(key)}
    />
  {/if}
  {@render children?.()}
  {#if error}<p role="alert">{error}</p>{/if}
</div>

<style>
  .source {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 6px 4px;
  }
  button {
    padding: 0 7px;
  }
  p {
    color: var(--fault);
    overflow-wrap: anywhere;
  }
</style>
