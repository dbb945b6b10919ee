<!-- TokenDialog.svelte: describes the page's token, and accepts another one for changes. -->
<script lang="ts">
  import type { Identity } from "./recorder";
  import { access, isAddonPanel, isLimited } from "./writer.svelte";

  const { identity, onclose }: { identity: Identity; onclose: () => void } = $props();

  const RIGHTS = {
    write: "add rows",
    read: "read, but change nothing",
    operate: "read, and acknowledge and silence alerts",
    full: "read and change everything",
  };
  let dialog = $state<HTMLDialogElement>();
  let secret = $state("");
  let error = $state("");

  $effect(() => dialog?.showModal());

  function describeLimit({ databases, streams }: Identity): string {
    return [...databases.map((name) => `the database ${name}`), ...streams.map((name) => `the stream ${name}`)].join(", ");
  }

  async function onsubmit(event: Event): Promise<void> {
    event.preventDefault();
    error = "";
    try {
      await access.enter(secret.trim());
      dialog?.close();
    } catch (cause) {
      [error, secret] = [`Not accepted: ${(cause as Error).message}.`, ""];
      dialog?.querySelector("input")?.focus();
    }
  }

  function forget(): void {
    access.forget();
    dialog?.close();
  }
</script>

<dialog class="status-page" bind:this={dialog} aria-labelledby="token-title" {onclose}>
  <form {onsubmit}>
    <h2 id="token-title">Use another token</h2>
    <p>
      The token <b>{identity.name}</b> has the role <i>{identity.role}</i>: it can {RIGHTS[identity.role]}.
      {#if isLimited(identity)}It is limited to {describeLimit(identity)}.{/if}
      {#if identity.is_read_only}The setting <code>http-read-only</code> allows no changes with any token.{/if}
    </p>
    <p>
      To make changes with another token, enter it here{#if isAddonPanel}: the add-on's option <code>token</code>, or a named token{/if}.
      The page keeps it until you reload or close it.
      {#if !access.readsAll}It still shows only the streams of <b>{access.reader?.name}</b>, and offers only their alerts' actions.{/if}
    </p>
    <!-- A saved password would be filled into the pages of other add-ons. -->
    <input
      class="field"
      type="password"
      aria-label="Token"
      autocomplete={isAddonPanel ? "one-time-code" : "off"}
      required
      pattern="\s*[!-~]+\s*"
      title="Printable ASCII characters without spaces"
      bind:value={secret}
    />
    {#if error}<p role="alert">{error}</p>{/if}
    <div class="actions">
      {#if access.hasEntered}<button type="button" onclick={forget}>Forget token</button>{/if}
      <button type="button" onclick={() => dialog?.close()}>Cancel</button>
      <button class="framed">Use token</button>
    </div>
  </form>
</dialog>
