<!--
  Recorded.svelte: loads the selected data source for a page, and keeps the stream
  or the position in the sample in the URL.
-->
<script lang="ts">
  import { untrack, type Snippet } from "svelte";
  import { address } from "../address.svelte";
  import { frame } from "../frame.svelte";
  import { keepPlace } from "../place.svelte";
  import type { Recording } from "../recording";
  import { source } from "./source.svelte";
  import SourcePicker from "./SourcePicker.svelte";

  interface Props {
    /** The reading of the sample to show until the user chooses one. */
    begin: (sample: Recording) => number;
    children: Snippet<[Recording]>;
  }
  let { begin, children }: Props = $props();

  const page = address.page;
  let isReady = $state(false);
  let fault = $state("");
  Object.assign(frame, { kind: "Loading", status: "", facts: [], note: "" });
  source.start().then(
    (sample) => {
      if (sample.playback.untouched) sample.playback.show(begin(sample));
      isReady = true;
    },
    (reason: unknown) => (fault = String(reason)),
  );

  const recording = $derived(isReady ? source.recording : undefined);
  const playback = $derived(recording?.playback);
  const isSample = $derived(recording?.kind === "sample");
  // This component outlives its URL while the next page loads.
  const isOpen = $derived(address.page === page);
  const wanted = $derived(isOpen ? address.get("stream") : null);

  keepPlace(() => (isSample ? playback : undefined));
  $effect(() => {
    const current = playback;
    return () => current?.pause();
  });
  $effect(() => {
    if (wanted) untrack(() => wanted !== source.live?.key && source.useStream(wanted));
  });
  $effect(() => {
    const { live } = source;
    if (!live || !isOpen) return undefined;
    return untrack(() => {
      address.note("reading", null);
      address.note("stream", live.key);
      return source.follow(live);
    });
  });
  $effect(() => {
    if (recording && isOpen) source.announce(recording);
  });
</script>

{#if recording}
  <svelte:boundary>
    {@render children(recording)}
    {#snippet failed(error, reset)}
      <SourcePicker><button class="framed" onclick={reset}>Try again</button></SourcePicker>
      <h2>Cannot analyse this data</h2>
      <p>{error}</p>
    {/snippet}
  </svelte:boundary>
{:else if fault}
  <h2>The sample could not be opened</h2>
  <p>{fault}</p>
{/if}
