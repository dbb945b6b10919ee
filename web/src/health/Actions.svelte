<!-- Actions.svelte: acknowledges or silences an alert, or undoes that. -->
<script lang="ts">
  import { connection } from "../connection.svelte";
  import { access, write } from "../writer.svelte";
  import { timestamp } from "../zone.svelte";
  import { byToken, type Handling } from "./alerts";

  let { name, handling }: { name: string; handling: Handling } = $props();

  const PERIODS = { "1h": "1 hour", "8h": "8 hours", "1d": "1 day", "7d": "7 days", "30d": "30 days" };
  const { id, acknowledged, acknowledgedBy, silencedUntil, silencedBy, silence } = $derived(handling);
  const isAllowed = $derived(access.mayHandle((id ?? silence)!));
  let isChoosing = $state(false);
  let isBusy = $state(false);
  let error = $state("");
  let toggle = $state<HTMLButtonElement>();

  async function send(target: string, action: string): Promise<void> {
    if (isBusy) return;
    isBusy = true;
    error = "";
    try {
      await write(`alerts/${encodeURIComponent(target)}/${action}`);
      await connection.refresh();
    } catch (cause) {
      error = (cause as Error).message;
    }
    isBusy = false;
  }

  function silenceFor(period: string): void {
    isChoosing = false;
    toggle?.focus();
    void send(id!, `silence?for=${period}`);
  }
</script>

<!-- Disabled buttons would lose the keyboard focus. -->
{#if isAllowed}
  <div role="group" aria-label="Actions for {name}">
    {#if id}
      <button class="framed" aria-disabled={isBusy} onclick={() => send(id, acknowledged ? "unacknowledge" : "acknowledge")}>
        {acknowledged ? "Unacknowledge" : "Acknowledge"}
      </button>
    {/if}
    <button
      class="framed"
      bind:this={toggle}
      aria-disabled={isBusy}
      aria-expanded={silence ? undefined : isChoosing}
      onclick={() => (silence ? send(silence, "unsilence") : (isChoosing = !isChoosing))}
    >
      {silence ? "End silence" : "Silence…"}
    </button>
  </div>
{/if}
{#if isAllowed && isChoosing && !silence}
  <div class="periods" role="group" aria-label="Silence {name} for">
    {#each Object.entries(PERIODS) as [period, label] (period)}
      <button class="framed" aria-disabled={isBusy} onclick={() => silenceFor(period)}>{label}</button>
    {/each}
  </div>
{/if}
<span aria-live="polite">
  {#if acknowledged}<small>Acknowledged {timestamp(acknowledged)}{byToken(acknowledgedBy)}</small>{/if}
  {#if silencedUntil}<small>Silenced until {timestamp(silencedUntil)}{byToken(silencedBy)}</small>{/if}
</span>
{#if error}<small role="alert">Not changed: {error}</small>{/if}

<style>
  div {
    display: flex;
    gap: 6px;
  }
  .periods {
    flex-wrap: wrap;
    margin-top: 6px;
  }
  button {
    padding: 0 8px;
    border-color: var(--border);
  }
  [aria-disabled="true"] {
    color: var(--ink3);
    cursor: progress;
  }
  small {
    display: block;
    margin-top: 4px;
    font-size: 12px;
    color: var(--ink2);
  }
  [role="alert"] {
    color: var(--fault);
  }
</style>
