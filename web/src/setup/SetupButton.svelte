<!-- SetupButton.svelte: opens the dialog for the rules of some series, and the name of their device. -->
<script lang="ts">
  import { access } from "../writer.svelte";
  import { setup, type SetupRequest } from "./setup.svelte";

  const { series, device, title }: SetupRequest & { title: string } = $props();
  const label = $derived(device ? "Set up" : "Rules");
</script>

{#if access.mayConfigure}
  <button class="quiet" aria-label="{label}: {title}" aria-haspopup="dialog" onclick={() => setup.open({ series, device })}>{label}</button>
{/if}
