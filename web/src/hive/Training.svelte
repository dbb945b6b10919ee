<!-- Training.svelte: the stall, loss, metrics, participation and discarded models of a training swarm. -->
<script lang="ts">
  import Charts from "../explore/Charts.svelte";
  import { readView } from "../explore/view";
  import { Polled } from "../health/polled.svelte";
  import Status from "../marks/Status.svelte";
  import type { Node } from "../recorder";
  import { count, some } from "../words";
  import { timestamp, withZone } from "../zone.svelte";
  import { curveOf, figuresOf, KINDS, loadHistory, participation, type Model } from "./history";

  let { node, members, isLive }: { node: Node; members: number[]; isLive: boolean } = $props();

  const PERIOD_MS = 2000;
  const RECENT_COUNT = 50;
  const history = new Polled<Model[]>();
  const stall = $derived(node.committee?.stall);
  const group = $derived(node.committee?.group);
  const kept = $derived(history.value?.filter((one) => !one.discarded) ?? []);
  const discarded = $derived(history.value?.filter((one) => one.discarded) ?? []);
  let chosen = $state<string>();
  const figures = $derived(figuresOf(kept));
  const figure = $derived(figures.find(({ name }) => name === chosen) ?? figures[0]);
  const curve = $derived(figure && curveOf(figure));
  const hasTable = $derived(figures.length > 1 || figures.some(({ buckets }) => buckets[1].length > 0));
  const recent = $derived(kept.slice(-RECENT_COUNT));
  const rows = $derived(participation(recent, [...members, ...(stall?.members ?? [])]));
  const cells = (positions: number[], top = 0): string => positions.map((i) => `M${i} ${top}h0.85V1h-0.85z`).join("");

  $effect(() => (isLive ? history.start(loadHistory, PERIOD_MS) : undefined));
</script>

{#if stall}
  <p class="panel" role="alert"><b><Status state="trouble" label="Training is stalled:" /></b>{withZone(stall.text)}</p>
{/if}
{#if group}
  <section class="panel" aria-label="Secure aggregation">
    <h2>Secure aggregation</h2>
    <p>
      This node's changes are masked in the group of nodes {group.members.join(", ")}.
      Masks protect against one curious member, not a malicious one, and are not differential privacy.
    </p>
    {#each group.warnings as warning (warning)}<p role="alert"><b>Warning:</b> {warning}</p>{/each}
  </section>
{/if}
{#if history.error}<p class="panel" role="alert">Cannot load the models: {history.error}</p>{/if}
{#if discarded.length > 0}
  {const last = $derived(discarded.at(-1)!)}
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
        <Charts data={curve} view={{ ...readView("", [], curve.source.axis), units: true }} onchange={() => {}} />
      {:else}
        <h2>Loss</h2>
        <p>These models have no loss. In a swarm from <code>qres swarm create</code>, pass <code>loss=</code> to <code>average()</code>.</p>
      {/if}
    </section>
    {#if hasTable}
      <section class="panel" aria-label="Metrics">
        <h2>Latest metrics</h2>
        <table>
          <thead>
            <tr><th>Metric</th>{#each KINDS as kind (kind)}<th>{kind}</th>{/each}</tr>
          </thead>
          <tbody>
            {#each figures as { name, buckets } (name)}
              <tr>
                <th scope="row">
                  <label><input type="radio" name="figure" checked={name === figure?.name} onchange={() => (chosen = name)} />{name}</label>
                </th>
                {#each buckets as own, kind (kind)}
                  {const last = $derived(own.at(-1))}
                  <td>{#if last}{Number(last[1].toPrecision(4))} <small>step {count(last[0])}</small>{:else}–{/if}</td>
                {/each}
              </tr>
            {/each}
          </tbody>
        </table>
      </section>
    {/if}
    <section class="panel" aria-label="Participation">
      <h2>Participation in the last {some(recent.length, "model")}</h2>
      <ul>
        {#each rows as { member, listed, abstained } (member)}
          <li>
            <a href="#hive?mark=node+{member}">Node {member}</a>
            <svg viewBox="0 0 {recent.length} 1" preserveAspectRatio="none" aria-hidden="true">
              <path fill="var(--band)" d={cells([...recent.keys()])} />
              <path fill="var(--adapting)" d={cells(listed)} />
              <path fill="var(--adapting)" d={cells(abstained, 0.7)} />
            </svg>
            {count(listed.length)} of {count(recent.length)}{#if abstained.length > 0}, abstained in {count(abstained.length)}{/if}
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
  table {
    border-collapse: collapse;
    text-align: left;
  }
  tbody th {
    font-weight: inherit;
    overflow-wrap: anywhere;
  }
  tbody tr {
    border-top: 1px solid var(--line);
  }
  label {
    display: flex;
    align-items: center;
    gap: 6px;
    min-height: 28px;
  }
  small {
    color: var(--ink2);
  }
  ul {
    display: grid;
    grid-template-columns: 64px 1fr auto;
    max-height: 192px;
    overflow: auto;
  }
  li {
    display: grid;
    grid-column: 1 / -1;
    grid-template-columns: subgrid;
    align-items: center;
    gap: 8px;
    height: 24px;
  }
  svg {
    width: 100%;
    height: 12px;
  }
</style>
