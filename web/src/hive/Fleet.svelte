<!-- Fleet.svelte: is the fleet well, what is sent, what is odd; then the proof. -->
<script lang="ts">
  import { address } from "../address.svelte";
  import { connection } from "../connection.svelte";
  import { frame } from "../frame.svelte";
  import Answer from "../marks/Answer.svelte";
  import type { Said } from "../recorder";
  import { clock, count, lasted, shortDay, some, wallClock } from "../words";
  import { oddity, past, sent, wellness } from "./answers";
  import Curve from "./Curve.svelte";
  import Curves from "./Curves.svelte";
  import { counted, worstFirst, type Mark } from "./fleet";
  import FleetMap from "./FleetMap.svelte";
  import Inspector from "./Inspector.svelte";
  import { memory, tally } from "./memory.svelte";
  import Sign from "./Sign.svelte";
  import Totals from "./Totals.svelte";
  import { LOOKS, STATES, isFault } from "./states";

  let { said, isLive }: { said: Said; isLive: boolean } = $props();

  /** Rows of a list: who has more faults than that looks at the map. */
  const LISTED = 50;
  const DAY = 86400000;

  const { groups, time } = $derived(memory);
  const marks = $derived(groups.flatMap((group) => group.marks));
  // Hollow shapes have help, and need nobody.
  const first = $derived(
    worstFirst(
      marks.filter(({ state }) => isFault(state) && state !== "healed"),
      (mark) => (time ? (memory.since(mark) ?? 0) : 0),
    ),
  );
  const swarm = $derived(groups.find(({ isWhole }) => isWhole)?.marks ?? []);
  const waiting = $derived(
    swarm.length > 1
      ? worstFirst(swarm.filter(({ state }) => state === "storm"), ({ since = 0 }) => since)
      : [],
  );
  const states = $derived(tally(counted(groups)));
  const legend = $derived([...STATES].reverse().filter((state) => states[state]));
  const chosen = $derived(address.get("mark"));
  const isCurves = $derived(
    (address.get("as") ?? (address.page === "telemetry" ? "curves" : "")) === "curves",
  );
  const inspected = $derived(marks.find(({ id }) => id === chosen));

  function pause(): void {
    memory.isPaused = !memory.isPaused;
  }

  function forHow(mark: Mark): string {
    const since = memory.since(mark);
    const relapse = memory.relapse(mark);
    if (relapse !== undefined) return `storm returned ${lasted(relapse / 1000)} after recovery`;
    let words = LOOKS[mark.state === "estimated" ? "missing" : mark.state].legend;
    if (mark.healer !== undefined && mark.state === "healed") {
      words = `storm, recovered with a gene from node ${mark.healer},`;
    }
    if (since !== undefined && time - since > DAY) {
      words += ` since ${shortDay(since / 1000)} ${clock(since / 1000)} UTC`;
    } else if (since !== undefined) words += ` for ${lasted((time - since) / 1000)}`;
    if (mark.state === "storm" && swarm.includes(mark)) words += ", not recovered";
    return mark.reason ? `${words}: ${mark.reason}` : words;
  }

  $effect(() => {
    const { node, neighbourhood, process } = said.status;
    frame.facts = [
      ...[node, neighbourhood].flatMap((one) =>
        one ? [`node ${one.serial} of ${one.swarm}`] : [],
      ),
      `uptime ${lasted(process.uptime_s)}`,
      ...(connection.dropped > 0
        ? [`${some(connection.dropped, "malformed message")} dropped`]
        : []),
    ];
    const digest = node?.vector ? node.vector.model?.digest : node?.model;
    frame.note = digest ? `global model ${digest.slice(0, 8)}` : "";
  });
</script>

{#snippet views()}
  <button class="quiet" aria-pressed={memory.isPaused} onclick={pause}>Pause</button>
  <span class="views" role="group" aria-label="Show as">
    <button class="quiet" aria-pressed={!isCurves} onclick={() => address.note("as", "nodes")}>
      Nodes
    </button>
    <button class="quiet" aria-pressed={isCurves} onclick={() => address.note("as", "curves")}>
      Curves
    </button>
  </span>
{/snippet}

{#if isCurves}
  <Curves {isLive} {views} />
{:else}
  <div class="fleet" class:past={!isLive}>
    <div class="answers">
      {#each [wellness(groups), sent(said), oddity(first, waiting, time)] as words (words.question)}
        <Answer {...isLive ? words : past(words, wallClock(said.time))} />
      {/each}
    </div>
    <div class="left">
      <FleetMap {groups} {chosen} choose={(id) => address.note("mark", id)} {pause} more={views} />
      <ul class="legend" aria-label="Legend">
        {#each legend as state (state)}
          <li><Sign {state} /> {count(states[state]!)} {LOOKS[state].legend}</li>
        {/each}
      </ul>
    </div>
    <div class="right" class:chosen={inspected}>
      {#if inspected}
        <Inspector
          mark={inspected}
          {said}
          words={forHow(inspected)}
          close={() => address.note("mark", null)}
        />
      {/if}
      <section class="first">
        <h2>Needs attention</h2>
        <ul>
          {#each first.slice(0, LISTED) as mark (mark.id)}
            <li class="row">
              <Sign state={mark.state} />
              <button onclick={() => address.note("mark", mark.id)}>{mark.name}</button>
              <span class="why" title={forHow(mark)}>{forHow(mark)}</span>
              <span class="curve"><Curve past={memory.past(mark.id)} now={time} height={20} /></span>
            </li>
          {:else}
            <li class="row none">No problems.</li>
          {/each}
          {#if first.length > LISTED}
            <li class="row none">and {count(first.length - LISTED)} more</li>
          {/if}
        </ul>
      </section>
      <section>
        <h2>Recent events</h2>
        <ul>
          {#each memory.happened as one, i (memory.happened.length - i)}
            <li class="row">
              <Sign state={one.state} />
              <span class="ago">
                {isLive ? `${lasted((time - one.time) / 1000)} ago` : wallClock(one.time)}
              </span>
              <span class="what" title={one.text}>{one.text}</span>
            </li>
          {:else}
            <li class="row none">No events since this page was opened.</li>
          {/each}
        </ul>
      </section>
    </div>
    <Totals now={isLive ? "now" : wallClock(said.time)} />
  </div>
{/if}

<style>
  .fleet {
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 13fr) minmax(0, 7fr) minmax(0, 7fr);
    gap: var(--gap) 40px;
    height: 100%;
  }
  .past {
    filter: grayscale(1);
  }
  .answers {
    display: contents;
  }
  .answers :global(.reason) {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .right {
    grid-column: 2 / -1;
  }
  .curve {
    width: 114px;
  }
  .left,
  .right {
    min-width: 0;
    min-height: 0;
  }
  .right {
    overflow: hidden auto;
  }
  .left {
    display: flex;
    flex-direction: column;
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 4px 20px;
    margin-top: 12px;
    color: var(--ink2);
  }
  .legend li {
    display: flex;
    align-items: center;
    gap: 6px;
  }
  .right {
    display: flex;
    flex-direction: column;
    gap: var(--gap);
  }
  .chosen .first {
    display: none;
  }
  h2 {
    font-weight: 600;
  }
  .row {
    display: flex;
    align-items: center;
    gap: 8px;
    min-height: 32px;
    border-bottom: 1px solid var(--line);
  }
  .row button {
    padding: 0;
    height: 24px;
  }
  .why,
  .what {
    flex: 1;
    min-width: 0;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .why,
  .ago,
  .none {
    color: var(--ink2);
  }
  @media (max-width: 1199px) {
    .fleet {
      column-gap: 24px;
      grid-template-columns: repeat(6, minmax(0, 1fr));
    }
    .answers > :global(section) {
      grid-column: span 2;
    }
    .left {
      grid-column: 1 / 4;
    }
    .right {
      grid-column: 4 / -1;
    }
    .chosen section ~ section {
      display: none;
    }
  }
  @media (max-width: 700px) {
    .fleet {
      display: flex;
      flex-direction: column;
      height: auto;
    }
    .right {
      overflow: visible;
    }
    .left {
      order: 2;
      height: 110vw;
      max-height: 80dvh;
    }
    .right {
      order: 3;
    }
    .right.chosen {
      order: 1;
    }
  }
</style>
