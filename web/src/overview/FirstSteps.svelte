<!-- FirstSteps.svelte: explains how to send data to an empty recorder. -->
<script lang="ts">
  import { fetchJson } from "../connection.svelte";
  import { Polled } from "../health/polled.svelte";
  import { firstSteps, type Settings } from "./first_steps";

  const config = new Polled<{ settings: Settings & { http: string } }>();
  const settings = $derived(config.value?.settings);
  const isLocal = $derived(/^((localhost|127\.[\d.]+|\[::1\]):)?\d+$/.test(settings?.http ?? ""));
  /** Home Assistant's ingress serves the pages below a path, and does not pass on writes. */
  const isProxied = !/^\/[^/]*$/.test(location.pathname);

  $effect(() => config.start((signal) => fetchJson("api/config", ["settings"], { signal })));
</script>

<section class="panel" aria-label="Send data">
  <h2>Send your first reading</h2>
  <p>Each device appears here a few seconds after its first reading.</p>
  {#if settings}
    {const port = $derived(settings.http.split(":").at(-1))}
    {#each firstSteps(settings, isProxied ? `http://RECORDER:${port}/` : `${location.origin}/`) as { title, text, code }, i (i)}
      <h3>{title}</h3>
      <p>{text}</p>
      {#if code}<pre>{code}</pre>{/if}
    {/each}
    {#if isLocal}
      <h3>Senders on other computers</h3>
      <p>HTTP is open only to the recorder's own computer. To open it to your network, restart it with:</p>
      <pre>--http 0.0.0.0:{port}{settings["token-file"] ? "" : " --token-file FILE"}</pre>
    {/if}
  {/if}
</section>

<style>
  h2 {
    font-size: 15px;
    line-height: 28px;
  }
  h3 {
    margin-top: 20px;
    font-weight: 600;
  }
  p {
    color: var(--ink2);
  }
</style>
