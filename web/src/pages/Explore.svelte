<!-- Explore.svelte: plots the series of the recorder, or of a local file. -->
<script lang="ts" module>
  /** Stays open while the user visits other pages. */
  let file = $state.raw<FileSource>();
</script>

<script lang="ts">
  import { onDestroy } from "svelte";
  import sample from "../../sample/jena.qres?url";
  import { address } from "../address.svelte";
  import { connection } from "../connection.svelte";
  import type { FileSource } from "../explore/file_source";
  import { messageOf } from "../explore/loader.svelte";
  import { recorderSource } from "../explore/recorder_source";
  import Workspace from "../explore/Workspace.svelte";
  import { frame } from "../frame.svelte";
  import { some } from "../words";

  let error = $state("");
  let isOpening = $state(false);
  let wasConnected = false;
  let chooser: HTMLInputElement;
  const source = $derived((address.get("rows") === "1" ? file?.byRow : undefined) ?? file ?? (connection.said && recorderSource));

  connection.greet();
  resume();
  $effect(() => {
    frame.kind = file ? "File" : "No recorder";
    const skipped = source === file && file?.untimed ? `, omitting ${some(file.untimed, "row")} without a time` : "";
    const unparsed = file?.unparsed ? `, omitting ${some(file.unparsed, "non-numeric cell")}` : "";
    frame.status = file ? file.name + skipped + unparsed : "";
    frame.note = file ? "The file stays in this browser. Times without a zone are read as UTC." : "";
    if (!source) frame.facts = [];
  });

  // A file must not appear under "Live", so it and the connection exclude each other.
  $effect(() => {
    if (file && connection.said) close();
  });
  onDestroy(reconnect);

  /** The menu returns to the open file, but a link to recorded data closes it. */
  function resume(): void {
    const stream = address.get("stream");
    if (address.get("q") !== null || (stream && stream !== file?.name)) file = undefined;
    if (file) disconnect();
  }

  function disconnect(): void {
    if (connection.state === "off" || connection.state === "error") return;
    wasConnected = connection.said !== undefined;
    connection.toggle();
  }

  function reconnect(): void {
    if (wasConnected && connection.state === "off") connection.toggle();
    wasConnected = false;
  }

  async function open(chosen: File | Promise<File> | undefined): Promise<void> {
    if (!chosen) return;
    [error, isOpening] = ["", true];
    try {
      const [module, content] = await Promise.all([import("../explore/file_source"), chosen]);
      file = await module.FileSource.open(content);
      disconnect();
      // After a reload, opening the same file restores the view in the URL.
      if (address.get("stream") !== file.name) address.go("explore", "");
    } catch (cause) {
      error = `Cannot open the file: ${messageOf(cause).replace("partial reads", "qres cat --partial reads")}`;
    }
    isOpening = false;
    if (chooser) chooser.value = "";
  }

  async function fetchSample(): Promise<File> {
    return new File([await (await fetch(sample)).blob()], "jena.qres");
  }

  function close(): void {
    file = undefined;
    reconnect();
    address.go("explore", "");
  }

  function drop(event: DragEvent): void {
    const dropped = event.dataTransfer?.files[0];
    if (dropped) event.preventDefault();
    void open(dropped);
  }
</script>

<svelte:window ondragover={(event) => event.preventDefault()} ondrop={drop} />

{#snippet buttons()}
  <p>
    <button class="framed" disabled={isOpening} onclick={() => chooser.click()}>
      {isOpening ? "Opening…" : "Open a file"}
    </button>
    {#if file}
      <button class="quiet" onclick={close}>Close file</button>
    {:else if !source}
      <button class="framed" onclick={() => open(fetchSample())}>Open sample weather data</button>
    {/if}
  </p>
{/snippet}

<div class="page">
  <input type="file" hidden bind:this={chooser} onchange={() => open(chooser.files?.[0])} />
  {#if error}<p role="alert">{error}</p>{/if}
  {#if source}
    {#key file}
      <Workspace {source} isFile={file !== undefined}>{@render buttons()}</Workspace>
    {/key}
  {:else if connection.state !== "asking"}
    <div class="drop">
      <h2>Drop a .qres or CSV file here</h2>
      <p>It is plotted in this browser and is not uploaded.</p>
      {@render buttons()}
      <p>For live data, start <code>qresd</code> with <code>--http 7380</code> and open that port.</p>
    </div>
  {/if}
</div>

<style>
  .page {
    display: flex;
    flex-direction: column;
    gap: 8px;
    height: 100%;
  }
  .page :global([role="alert"]) {
    color: var(--fault);
    overflow-wrap: anywhere;
  }
  .drop {
    flex: 1;
    display: grid;
    place-content: center;
    gap: 16px;
    padding: 16px;
    border: 1px dashed var(--calm);
    border-radius: 8px;
    text-align: center;
  }
  h2 {
    font-size: 20px;
  }
</style>
