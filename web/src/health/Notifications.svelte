<!-- Notifications.svelte: each notification target with its failures and backlog, and a test message. -->
<script lang="ts">
  import Status from "../marks/Status.svelte";
  import type { Notifications } from "../recorder";
  import { some } from "../words";
  import { access, write } from "../writer.svelte";
  import Table from "./Table.svelte";
  import { targetRows } from "./tables";

  interface Result {
    target: string;
    delivered: boolean;
    error: string | null;
  }
  const { notifications, filter }: { notifications: Notifications; filter: string } = $props();

  let results = $state.raw<Result[]>([]);
  let isBusy = $state(false);
  let failure = $state("");

  async function sendTest(): Promise<void> {
    if (isBusy) return;
    [isBusy, results, failure] = [true, [], ""];
    try {
      results = (await write<{ results: Result[] }>("notifications/test")).results;
    } catch (cause) {
      failure = (cause as Error).message;
    }
    isBusy = false;
  }
</script>

{#if notifications.targets.length === 0}
  <section class="panel" aria-label="Notifications">
    <h2>Notifications</h2>
    <p>
      No target is set, so nobody is notified of alerts. Add <code>ntfy</code>, <code>email</code>, <code>webhook</code>,
      <code>mqtt-events</code> or <code>exec</code> to the recorder's settings. For messages on a phone:
    </p>
    <pre>ntfy = https://ntfy.sh/YOUR-SECRET-TOPIC</pre>
  </section>
{:else}
  <Table title="Notifications" headers={["Target", "Last delivery", "Failures", "Backlog"]} rows={targetRows(notifications)} pageSize={16} {filter}>
    {#if access.mayConfigure}
      <button class="framed" aria-disabled={isBusy} onclick={sendTest}>{isBusy ? "Sending…" : "Send test message"}</button>
    {/if}
    <div aria-live="polite">
      {#each results as { target, delivered, error } (target)}
        <p><Status state={delivered ? "healthy" : "unreachable"} label={target} /> {delivered ? "Test delivered" : `Test failed: ${error}`}</p>
      {/each}
      {#if failure}<p role="alert">No test was sent: {failure}</p>{/if}
      {#if notifications.overflowed > 0}<p>The full queue has dropped {some(notifications.overflowed, "notification")}.</p>{/if}
    </div>
  </Table>
{/if}

<style>
  button {
    margin-left: auto;
  }
  div {
    flex-basis: 100%;
  }
  p {
    margin: 4px 0;
    color: var(--ink2);
  }
</style>
