<!-- PinButton.svelte: adds a view to the overview, or removes it. -->
<script lang="ts">
  import { pins } from "../pins/pins.svelte";
  import { access } from "../writer.svelte";
  import { messageOf } from "./loader.svelte";
  import { writeView, type View } from "./view";

  const { view, title }: { view: View; title: string } = $props();

  let error = $state("");
  const query = $derived(writeView(view));
  const isPinned = $derived(pins.has(query));

  async function toggle(): Promise<void> {
    error = "";
    try {
      await (isPinned ? pins.remove(query) : pins.add(query, title));
    } catch (cause) {
      error = `Cannot change the pin: ${messageOf(cause)}`;
    }
  }
</script>

{#if access.mayConfigure}
  <button class="quiet" title={isPinned ? "Remove from the overview" : "Show on the overview"} onclick={toggle}>
    {isPinned ? "Unpin" : "Pin"}
  </button>
{/if}
{#if error}<span role="alert">{error}</span>{/if}
