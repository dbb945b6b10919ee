<!-- TokenPrompt.svelte: asks for the full token when a change requires it. -->
<script lang="ts">
  import { isAddonPanel, tokenPrompt } from "./writer.svelte";

  const prompt = $derived(tokenPrompt());
  let dialog = $state<HTMLDialogElement>();
  let token = $state("");

  $effect(() => dialog?.showModal());

  function onclose(): void {
    prompt?.answer(dialog?.returnValue ? token.trim() : undefined);
    token = "";
  }
</script>

{#if prompt}
  <dialog class="status-page" bind:this={dialog} aria-labelledby="token-title" {onclose}>
    <form method="dialog">
      <h2 id="token-title">This change requires the full token</h2>
      <p>
        {#if isAddonPanel}
          Enter the add-on's option <code>token</code>.
        {:else}
          Enter the content of the recorder's <code>token-file</code>.
        {/if}
        The page keeps it until you reload or close it.
      </p>
      <!-- A saved password would be filled into the pages of other add-ons. -->
      <input
        class="field"
        type="password"
        aria-label="Writer's token"
        autocomplete={isAddonPanel ? "one-time-code" : "off"}
        required
        pattern="\s*[!-~]+\s*"
        title="Printable ASCII characters without spaces"
        bind:value={token}
      />
      {#if prompt.wasRejected}<p role="alert">That token is wrong or read-only, or it only adds rows.</p>{/if}
      <div class="actions">
        <button type="button" onclick={() => dialog?.close()}>Cancel</button>
        <button class="framed" value="send">Continue</button>
      </div>
    </form>
  </dialog>
{/if}
