<!--
  Again.svelte: a run, and a button that repeats it here: the simulator in the
  browser must come to the same digest.
-->
<script lang="ts">
  import { onDestroy } from "svelte";
  import { connectSimulator } from "qres/remote_simulation";
  import simulator from "../../module/qres-sim.wasm?url";
  import type { Claim } from "./claims";

  let { claim }: { claim: Claim } = $props();

  const PATIENCE = 200; // ms between two words of how far it is
  const known = $derived(claim.digest.slice(0, 8));
  let said = $state("");
  let differs = $state(false);
  let worker: Worker | undefined;

  async function repeat(worker: Worker): Promise<void> {
    const [, scenario = "", run] =
      /^qres-sim run (\S+)(?: --only (\S+))?$/.exec(claim.command) ?? [];
    const module = await connectSimulator(worker, simulator);
    const world = await module.simulate({ scenario, seed: 1, ...(run && { run }) });
    for (let more = true; more; ) {
      const moment = await world.step(world.duration, PATIENCE);
      more = moment.more;
      said = `${Math.floor((100 * moment.picture.time) / world.duration)} %`;
    }
    const digest = await world.digest();
    differs = digest !== claim.digest;
    said = differs ? `differs: ${digest.slice(0, 8)}` : "digest matches";
  }

  async function start(): Promise<void> {
    const own = (worker = new Worker(
      new URL("../../module/simulation_worker.js", import.meta.url),
      { type: "module" },
    ));
    said = "0 %";
    try {
      await repeat(own);
    } catch (error) {
      if (worker === own) said = error instanceof Error ? error.message : "failed";
    } finally {
      own.terminate();
      worker = undefined;
    }
  }
  onDestroy(() => worker?.terminate());
</script>

<code>{known}</code>
{#if claim.repeats}
  {#if said}
    <p class={{ differs }} role="status">{said}</p>
  {:else}
    <button class="quiet" onclick={() => void start()}>
      Run again<span class="unseen">: {claim.claim}</span>
    </button>
  {/if}
{/if}

<style>
  code,
  p {
    font-size: 12px;
    color: var(--ink2);
  }
  p.differs {
    color: var(--fault);
  }
  button {
    height: 20px;
    margin: 0 -8px -2px 0;
    font-size: 12px;
    font-weight: 400;
  }
</style>
