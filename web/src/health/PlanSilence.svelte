<!-- PlanSilence.svelte: plans a silence of a selector or the whole site, in the page's time zone. -->
<script lang="ts">
  import { fromWall } from "../calendar";
  import { connection } from "../connection.svelte";
  import { access, isLimited, write } from "../writer.svelte";
  import { timestamp, zone } from "../zone.svelte";

  const { streams, onclose }: { streams: string[]; onclose: () => void } = $props();

  const LENGTH_MS = 2 * 3600000;
  const wallOf = (ms: number): string => timestamp(ms).slice(0, 16).replace(" ", "T");
  const timeOf = (wall: string): string => String(fromWall(Date.parse(`${wall}Z`), zone.name));
  let dialog = $state<HTMLDialogElement>();
  let isSite = $state(false);
  let selector = $state("");
  let from = $state(wallOf(Date.now()));
  let to = $state(wallOf(Date.now() + LENGTH_MS));
  let comment = $state("");
  let error = $state("");

  $effect(() => dialog?.showModal());

  /** A name can contain the symbols of a selector. */
  const escape = (name: string): string => name.replace(/[\\"'*{<>=!,]/g, "\\$&");

  // A second request with the same values plans no second silence.
  async function onsubmit(event: Event): Promise<void> {
    event.preventDefault();
    error = "";
    try {
      if (to <= from) throw new Error("the end must be after the start");
      if (+timeOf(to) <= Date.now()) throw new Error("the end has passed already");
      const subject = isSite ? { site: "yes" } : { selector: selector.trim() };
      await write("silences", new URLSearchParams({ ...subject, from: timeOf(from), to: timeOf(to), comment: comment.trim() }));
      await connection.refresh();
      dialog?.close();
    } catch (cause) {
      error = `Not planned: ${(cause as Error).message}.`;
    }
  }
</script>

<dialog class="status-page" bind:this={dialog} aria-labelledby="plan-title" {onclose}>
  <form {onsubmit}>
    <h2 id="plan-title">Plan a silence</h2>
    <p>Alerts are listed but not sent during a silence. Those that are still active at its end are sent then.</p>
    <label>
      Stream, or selector
      <input class="field" list="plan-streams" placeholder={"freezers:temp{id=f1}"} required disabled={isSite} bind:value={selector} />
    </label>
    <datalist id="plan-streams">
      {#each streams as stream (stream)}<option value={escape(stream)}></option>{/each}
    </datalist>
    <label class="choice">
      <input type="checkbox" bind:checked={isSite} />
      {access.acting && isLimited(access.acting) ? "All streams of this token" : "The whole site, including the recorder's own failures"}
    </label>
    <label>Start ({zone.name}) <input class="field" type="datetime-local" required bind:value={from} /></label>
    <label>End ({zone.name}) <input class="field" type="datetime-local" required bind:value={to} /></label>
    <label>Comment <input class="field" bind:value={comment} /></label>
    {#if error}<p role="alert">{error}</p>{/if}
    <div class="actions">
      <button type="button" onclick={() => dialog?.close()}>Cancel</button>
      <button class="framed">Plan silence</button>
    </div>
  </form>
</dialog>

<style>
  label {
    display: grid;
    gap: 4px;
  }
  .choice {
    display: flex;
    align-items: center;
    gap: 8px;
  }
  input[type="checkbox"] {
    appearance: auto;
  }
  input:disabled {
    opacity: 0.5;
  }
</style>
