<!-- Inspector.svelte: the facts and alerts of the selected node. -->
<script lang="ts">
  import type { Graph } from "./graph";

  let { graph, selected }: { graph: Graph; selected: number } = $props();

  const PEERS_MAX = 12;
  const vertex = $derived(graph.vertices[selected]!);
  const peers = $derived(
    graph.links
      .filter((link) => link.includes(selected))
      .map(([one, other]) => one + other - selected)
      .sort((a, b) => a - b)
      .map((index) => graph.vertices[index]!.label),
  );
</script>

<section class="panel" aria-label="Inspector">
  <h2>{vertex.name}</h2>
  <dl>
    {#each vertex.facts() as [name, text] (name)}
      <dt>{name}</dt>
      <dd>{text}</dd>
    {/each}
    <dt>Linked to</dt>
    <dd>{peers.length > PEERS_MAX ? `${peers.length} nodes` : peers.join(", ") || "not reported"}</dd>
    {#each vertex.problems as { noun, subject, text }, i (i)}
      <dt>Alert</dt>
      <dd>{noun === "node" ? text : `${subject}: ${text}`}</dd>
    {/each}
  </dl>
</section>

<style>
  dl {
    display: grid;
    grid-template-columns: 104px minmax(0, 1fr);
    gap: 3px 8px;
    margin-top: 8px;
  }
  dt {
    color: var(--ink2);
  }
</style>
