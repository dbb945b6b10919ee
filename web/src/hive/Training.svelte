<!-- Training.svelte: the stall, loss, participation and discarded models of a training swarm. -->
<script lang="ts">
  import Charts from "../explore/Charts.svelte";
  import { readView } from "../explore/view";
  import { Polled } from "../health/polled.svelte";
  import Status from "../marks/Status.svelte";
  import type { Node } from "../recorder";
  import { count, some } from "../words";
  import { timestamp, withZone } from "../zone.svelte";
  import { loadHistory, lossCurve, participation, type Model } from "./history";

  let { node, members, isLive }: { node: Node; members: number[]; isLive: boolean } = $props();

  const PERIOD_MS = 2000;
  const RECENT_COUNT = 50;
  const history = new Polled<Model[]>();
  const stall = $derived(node.committee?.stall);
  const kept = $derived(history.value?.filter((one) => !one.discarded) ?? []);
  const discarded = $derived(history.value?.filter((one) => one.discarded) ?? []);
  const curve = $derived(lossCurve(kept));
  const recent = $derived(kept.slice(-RECENT_COUNT));
  const rows = $derived(participation(recent, [...members, ...(stall?.members ?? [])]));
  const cells = (positions: number[]): string => positions.map((i) => `M${i} 0h0.85v1h-0.85z`).join("");

  $effect(() => (isLive ? history.start(loadHistory, PERIOD_MS) : undefined));
</script>

{#if stall}
  <p class="panel" role="alert"><b><Status state="trouble" label="Training is stalled:" /></b>{withZone(stall.text)}</p>
{/if}
{#if history.error}<p class="panel" role="alert">Cannot load the models: {history.error}</p>{/if}
{#if discarded.length > 0}
  {@const last = discarded.at(-1)!}
  <section class="panel" aria-label="Discarded models">
    <h2>{some(discarded.length, "discarded model")}</h2>
    Another part of the swarm had trained further, so its model prevailed. The last discarded model,
    {last.digest.slice(0, 8)} of {timestamp(Date.parse(last.time))}, had {some(last.applied_steps, "applied step")}.
    Export it with <code>qres swarm model --digest {last.digest.slice(0, 8)}</code>.
  </section>
{/if}
{#if kept.length > 0}
  <div>
    <section class="panel" aria-label="Loss curve">
      {#if curve}
        <Charts data={curve} view={readView("", [], curve.source.axis)} onchange={() => {}} />
      {:else}
        <h2>Loss</h2>
        <p>These models have no loss. In a swarm from <code>qres swarm create</code>, pass <code>loss=</code> to <code>average()</code>.</p>
      {/if}
    </section>
    <section class="panel" aria-label="Participation">
      <h2>Participation in the last {some(recent.length, "model")}</h2>
      <ul>
        {#each rows as { member, listed } (member)}
          <li>
            <a href="#hive?mark=node+{member}">Node {member}</a>
            <svg viewBox="0 0 {recent.length} 1" preserveAspectRatio="none" aria-hidden="true">
              <path fill="var(--band)" d={cells([...recent.keys()])} />
              <path fill="var(--adapting)" d={cells(listed)} />
            </svg>
            {count(listed.length)} of {count(recent.length)}
          </li>
        {/each}
      </ul>
    </section>
  </div>
{/if}

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(360px, 100%), 1fr));
    gap: 12px;
  }
  div section {
    display: flex;
    flex-direction: column;
    gap: 8px;
  }
  ul {
    max-height: 192px;
    overflow: auto;
  }
  li {
    display: grid;
    grid-template-columns: 64px 1fr 60px;
    align-items: center;
    gap: 8px;
    height: 24px;
  }
  svg {
    width: 100%;
    height: 12px;
  }
</style>
