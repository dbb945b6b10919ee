<!-- Fleet.svelte: the summary, graph, inspector and trends of Hive Mind. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { address } from "../address.svelte";
  import { connection } from "../connection.svelte";
  import { roundedLabel } from "../explore/appearance";
  import { frame } from "../frame.svelte";
  import { activeAlerts, affected, alertCount, groupedOutages, originOf } from "../health/alerts";
  import { groupBy } from "../health/group";
  import { LOOKS, STATES } from "../states";
  import Status from "../marks/Status.svelte";
  import Answer from "../marks/Answer.svelte";
  import { responding } from "../members";
  import { withLabels } from "../naming";
  import type { Said } from "../recorder";
  import { count, decimal, some } from "../words";
  import { timestamp, wallClock, withZone } from "../zone.svelte";
  import { Activity } from "./activity.svelte";
  import { buildGraph } from "./graph";
  import GraphView from "./GraphView.svelte";
  import Inspector from "./Inspector.svelte";
  import Training from "./Training.svelte";
  import Trend from "./Trend.svelte";

  let { said: latest }: { said: Said } = $props();

  const ALERTS_MAX = 20;
  const activity = new Activity();
  let paused = $state.raw<Said>();

  const said = $derived(paused ?? latest);
  const isLive = $derived(connection.state === "live");
  const node = $derived(said.status.node ?? said.status.neighbourhood);
  const learning = $derived(node?.learning);
  const committee = $derived(node?.committee);
  const problems = $derived(activeAlerts(said));
  const graph = $derived(buildGraph(said, [...problems, ...groupedOutages(said)]));
  const mark = $derived(address.get("mark"));
  const selected = $derived(Math.max(graph.vertices.findIndex(({ id }) => id === mark), 0));
  const byState = $derived(groupBy(graph.vertices, (one) => one.state));
  const { samples, events } = $derived(activity);

  $effect.pre(() => {
    void graph;
    untrack(() => activity.add(said, graph, problems.length));
  });
  $effect(() => (isLive ? activity.listen() : undefined));
  $effect(() => {
    const digest = node?.vector ? node.vector.model?.digest : node?.model;
    frame.note = digest ? `global model ${digest.slice(0, 8)}` : "";
    return () => (frame.note = "");
  });
</script>

{#if paused}<p class="panel" role="status">Paused. This is the status at {timestamp(paused.time)}.</p>{/if}
<div class="summary">
  {#if node}
    <Answer
      question="Swarm {node.swarm}"
      answer={said.members ? responding(said.members) : some(graph.vertices.length, "node")}
      reason="{said.members ? 'responding, ' : ''}with {some(graph.links.length, 'reported link')}"
    />
  {:else}
    <Answer question="Swarm" answer="Not a member" reason="The graph shows this recorder's streams. To join a swarm, start qresd with --join FILE." />
  {/if}
  <Answer
    question="Alerts"
    answer={alertCount(problems)}
    reason={problems.length > 0 ? `on ${affected(problems)}` : ""}
  />
  {#if learning && committee?.applied_steps}
    {const loss = $derived(typeof committee.loss === "number" ? `loss ${roundedLabel(committee.loss)}, ` : "")}
    <Answer
      question="Federated learning"
      answer="{committee.stall ? 'Stalled, ' : learning.converged ? 'Converged, ' : ''}{some(committee.applied_steps, 'applied step')}"
      reason="{loss}global model from {some(learning.members, 'node')}"
    />
  {:else if learning}
    <Answer
      question="Federated learning"
      answer="{learning.converged ? 'Converged' : 'Training'}, {node?.vector ? 'step' : 'round'} {count(learning.step)}"
      reason="global model from {some(learning.members, 'node')}"
    />
  {:else if said.status.node}
    <Answer question="Federated learning" answer="No global model yet" reason="waiting for model updates" />
  {/if}
</div>
{#if node && committee}
  <Training {node} members={said.members?.map(({ serial }) => serial) ?? []} isLive={isLive && !paused} />
{/if}
<div class="middle">
  <div class="panel view">
    <GraphView
      {graph}
      {selected}
      select={(id) => address.note("mark", id)}
      isPaused={paused !== undefined}
      pause={() => (paused = paused ? undefined : latest)}
    />
    <ul class="legend" aria-label="Legend">
      {#each STATES.filter((one) => byState.has(one)) as one (one)}
        <li><Status state={one} label="{LOOKS[one].label}: {count(byState.get(one)!.length)}" /></li>
      {/each}
      <li class="hint">Moving dots: {node ? "a node has published a model update" : "rows have arrived"}</li>
    </ul>
  </div>
  <div class="side">
    <Inspector {graph} {selected} />
    <section class="panel list" aria-label="Active alerts">
      <h2>Active alerts</h2>
      <ul>
        {#each problems.slice(0, ALERTS_MAX) as one, i (i)}
          <li><Status state={one.state} /> <a href={one.href ?? "#health"}>{one.subject}</a> {#if originOf(one)}<span class="muted">in {one.stream}</span>{/if}</li>
        {:else}
          <li class="muted">None.</li>
        {/each}
        <li><a href="#health">{problems.length > ALERTS_MAX ? `All ${count(problems.length)} alerts` : "Details and past alerts"}</a></li>
      </ul>
    </section>
    <section class="panel list events" aria-label="Recent activity">
      <h2>Recent activity</h2>
      <ul>
        {#each events as one (one)}
          <li><span class="muted">{wallClock(one.time)}</span> {withZone(withLabels(one.text))}</li>
        {:else}
          <li class="muted">None since this page was opened.</li>
        {/each}
      </ul>
    </section>
  </div>
</div>
<div class="summary">
  {#if said.status.node}
    {#if !committee || typeof learning?.error === "number"}
      <Trend title="Model error" {samples} field="error" format={(value) => decimal(value, 4)} />
    {/if}
    {#if !committee}
      <Trend title="Identical model" {samples} field="agreeing" format={(value) => some(value, "node")} />
    {/if}
  {/if}
  <Trend
    title={node ? "Traffic sent" : "Input"}
    {samples}
    field="rate"
    format={(value) => (node ? `${count(Math.round(value))} B/s` : `${decimal(value, 1)} rows/s`)}
  />
  <Trend title="Alerts" {samples} field="alerts" format={count} />
</div>

<style>
  .middle {
    flex: 1;
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  .view,
  .side {
    display: flex;
    flex-direction: column;
    gap: 8px;
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 2px 8px;
  }
  .hint {
    margin-left: auto;
  }
  .hint,
  .muted {
    color: var(--ink2);
  }
  .list li {
    margin-top: 6px;
  }
  .events {
    flex: 1;
  }
  @media (min-width: 901px) {
    .middle {
      grid-template-columns: minmax(0, 1fr) min(340px, 35%);
    }
    .side {
      contain: size;
      overflow: auto;
    }
  }
</style>
