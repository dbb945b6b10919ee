<!-- Replay.svelte: sensors over time, with the answers to three questions. -->
<script module lang="ts">
  /** As the first sensor is about to learn, all that was odd is in sight. */
  export function begin(recording: Recording): number {
    const { runs } = suppress(recording.qres, tracks(recording)[0]!);
    return (runs.find((run) => run.regime === ADAPTING)?.from ?? 1) - 1;
  }
</script>

<script lang="ts">
  import { MediaQuery } from "svelte/reactivity";
  import { address } from "../address.svelte";
  import { frame } from "../frame.svelte";
  import { modelDigest } from "../digest";
  import { suppress, type Recording } from "../recording";
  import { oddities } from "./oddities";
  import { ADAPTING } from "../regimes";
  import { count, kilobytes } from "../words";
  import Answer from "../marks/Answer.svelte";
  import Axis from "../marks/Axis.svelte";
  import Overview from "../marks/Overview.svelte";
  import PlaybackBar from "../marks/PlaybackBar.svelte";
  import Track from "../marks/Track.svelte";
  import DebugPanel from "./DebugPanel.svelte";
  import Sidebar from "./Sidebar.svelte";
  import { tracks } from "./tracks";
  import { traffic } from "./traffic";

  let { recording }: { recording: Recording } = $props();

  const { playback, timeline, qres } = $derived(recording);
  const isSample = $derived(recording.kind === "sample");
  const machine = $derived(isSample && address.get("as") === "machine");
  const fields = $derived(tracks(recording));
  const sensors = $derived(fields.map((field) => suppress(qres, field)));

  function change(): void {
    address.note("as", machine ? null : "machine");
    if (playback.untouched) playback.show(begin(recording));
  }

  let room = $state({ width: 0, height: 0 });
  const phone = new MediaQuery("(max-width: 700px)");
  const stacked = new MediaQuery("(max-width: 1000px)");
  const narrow = $derived(phone.current);
  const width = $derived(Math.max(room.width - (narrow ? 0 : 116), 0));
  const height = $derived(
    stacked.current ? 120 : Math.max((room.height + 16) / sensors.length - 16, 72),
  );

  // What is in sight follows from the place alone; most of it is the past.
  const span = $derived(Math.min(narrow ? 72 : 144, timeline.length - 1));
  const from = $derived(
    Math.min(
      Math.max(playback.position - span * 0.75, 0),
      timeline.length - 1 - span,
    ),
  );

  const reading = $derived(playback.reading);
  const total = $derived(traffic(sensors, reading));
  const odd = $derived(oddities(sensors, timeline, reading));

  let digest = $state("");
  modelDigest.then((said) => (digest = `digest ${said.slice(0, 8)}, identical on every node`));
  $effect(() => {
    frame.note = machine
      ? "synthetic vibration: 2 mm/s, plus 1 mm/s per mbar of hourly pressure drop"
      : digest;
  });
</script>

<div class="page">
  <div class="replay">
    <div class="answers">
      <Answer
        question="How many readings were sent?"
        answer="{count(total.sent)} of {count(total.taken)}"
        reason="the rest were predicted within the error bound"
      />
      <Answer
        question="How much traffic was that?"
        answer="{kilobytes(total.bytes)} KB"
        reason="instead of {kilobytes(total.raw)} KB as float32"
      />
      <Answer question="What is unusual?" {...odd} />
    </div>
    <div
      class="tracks"
      bind:clientWidth={room.width}
      bind:clientHeight={room.height}
    >
      <div
        class="now"
        style:transform="translateX({Math.round(((playback.position - from) / span) * width)}px)"
      ></div>
      {#each room.width > 0 ? sensors : [] as sensor, i (i)}
        <Track
          {sensor}
          {timeline}
          {from}
          {span}
          {height}
          {narrow}
          position={playback.position}
          seek={(to) => playback.seek(to)}
        >
          {#if i === 0 && isSample}
            {#if machine}<span>synthetic, derived from pressure</span>{/if}
            <button class="quiet" onclick={change}>
              {machine ? "Show pressure" : "Show as vibration"}
            </button>
          {/if}
        </Track>
      {/each}
    </div>
    <Axis {timeline} {from} {span} {width} />
    <PlaybackBar {playback}>
      {#if !narrow}
        <svg width="18" height="12" aria-hidden="true">
          <path class="band" d="M0 0H18V12H0Z" />
          <path class="ink" d="M0 8C5 2 9 9 18 4" />
        </svg>
        reading and the receiver's error band
        <svg width="10" height="12" aria-hidden="true">
          <path class="ink" d="M1 1V11M5 1V11M9 1V11" />
        </svg>
        sent
      {/if}
    </PlaybackBar>
    <Overview {sensors} {timeline} {playback} {from} {span} />
  </div>
  <Sidebar {recording} {fields}>
    <DebugPanel fields={machine ? [recording.fields[0]!, ...fields] : fields} {sensors} {timeline} {reading} />
  </Sidebar>
</div>

<style>
  .page {
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr) 264px;
    gap: 16px;
    height: 100%;
  }
  .replay {
    display: flex;
    flex-direction: column;
    gap: 8px;
    height: 100%;
  }
  .answers {
    display: grid;
    grid-template-columns: minmax(0, 4fr) minmax(0, 3fr) minmax(0, 5fr);
    gap: var(--gap) 24px;
    min-height: 92px; /* two lines of explanation do not move the charts */
  }
  .tracks {
    position: relative;
    flex: 1;
    min-height: 248px;
    display: flex;
    flex-direction: column;
    gap: 16px;
  }
  .tracks span {
    margin-left: 4px;
    font-weight: 400;
    color: var(--ink3);
  }
  .tracks button {
    height: 20px;
    margin: -2px 0 -2px 4px;
    font-weight: 400;
  }
  .now {
    position: absolute;
    left: 0;
    top: 12px;
    bottom: 0;
    width: 1px;
    background: var(--ink);
    pointer-events: none;
  }
  svg {
    display: inline-block;
    vertical-align: -2px;
    margin: 0 4px 0 16px;
  }
  .band {
    fill: var(--band);
  }
  .ink {
    fill: none;
    stroke: var(--ink);
    stroke-width: 1.5;
  }
  @media (max-width: 1000px) {
    .page {
      grid-template: none / minmax(0, 1fr);
      height: auto;
    }
    .tracks {
      flex: none;
      min-height: 0;
    }
  }
  @media (max-width: 700px) {
    .answers {
      grid-template-columns: minmax(0, 1fr);
      gap: 8px;
    }
    .now {
      display: none;
    }
  }
</style>
