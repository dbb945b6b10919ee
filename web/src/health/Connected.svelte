<!-- Connected.svelte: shows its content with the recorder's status, or why there is none. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { connection } from "../connection.svelte";
  import { frame } from "../frame.svelte";
  import type { Said } from "../recorder";
  import { duration, some } from "../words";
  import { access } from "../writer.svelte";
  import { timestamp } from "../zone.svelte";

  let { purpose, children }: { purpose: string; children: Snippet<[Said]> } = $props();

  connection.greet();
  frame.note = "";
  $effect(() => {
    const { said, dropped } = connection;
    const { node, neighbourhood, process } = said?.status ?? {};
    frame.kind = "No recorder";
    frame.status = "";
    frame.facts = [
      ...[node, neighbourhood].flatMap((one) => (one ? `node ${one.serial} of ${one.swarm}` : [])),
      ...(process ? [`uptime ${duration(process.uptime_s)}`] : []),
      ...(said && dropped > 0 ? [`${some(dropped, "malformed message")} dropped`] : []),
    ];
  });
</script>

<div class="status-page" style:--ok={connection.state === "lost" ? "var(--calm)" : undefined}>
  {#if connection.said}
    {#if connection.state === "lost"}
      <p class="panel stale" role="alert">
        The recorder is not responding. This is its status at {timestamp(connection.said.time)}.
        {#if !access.reader?.name.startsWith("local-")}If your token was revoked, reload the page and enter another.{/if}
      </p>
    {/if}
    {@render children(connection.said)}
  {:else}
    <section class="panel absent">
      <h2>{connection.state === "asking" ? `Connecting to ${location.host}` : "No recorder is connected"}</h2>
      <p>{purpose}</p>
      <p>Start <code>qresd</code> with <code>--http 7380</code> and open http://localhost:7380.</p>
      <p>
        Without a recorder, you can <a href="#explore">open a file</a>,
        <a href="#god">simulate a fleet</a> or <a href="#weather">replay weather data</a>.
      </p>
    </section>
  {/if}
</div>

<style>
  .status-page {
    display: flex;
    flex-direction: column;
    gap: 12px;
    min-height: 100%;
  }
  .stale {
    position: sticky;
    top: 0;
    z-index: 1;
    border-color: var(--fault);
    font-weight: 600;
  }
  .absent {
    display: grid;
    gap: 12px;
    max-width: 560px;
    margin: 12vh auto 0;
    padding: 24px;
  }
  .absent h2 {
    font-size: 20px;
    line-height: 26px;
  }
</style>
