<!-- Replay.svelte: sensors over time, with the answers to three questions. -->
<script module lang="ts">
  function shown(recording: Recording): Sensor[] {
    return address.get("as") === "machine"
      ? [vibration(recording), ...recording.sensors.slice(1)]
      : recording.sensors;
  }

  /** As the first sensor is about to learn, all that was odd is in sight. */
  export function begin(recording: Recording): number {
    const { runs } = shown(recording)[0]!;
    return (runs.find((run) => run.regime === ADAPTING)?.from ?? 1) - 1;
  }
</script>

<script lang="ts">
  import { address } from "../address.svelte";
  import { frame } from "../frame.svelte";
  import { modelDigest } from "../digest";
  import { vibration } from "./machine";
  import type { Recording, Sensor } from "../recording";
  import { oddities } from "./oddities";
  import { ADAPTING } from "../regimes";
  import { count, day, kilobytes, year } from "../words";
  import Answer from "../marks/Answer.svelte";
  import Axis from "../marks/Axis.svelte";
  import Overview from "../marks/Overview.svelte";
  import PlaybackBar from "../marks/PlaybackBar.svelte";
  import Track from "../marks/Track.svelte";

  let { recording }: { recording: Recording } = $props();

  const { playback, times } = $derived(recording);
  const machine = $derived(address.get("as") === "machine");
  const sensors = $derived(shown(recording));

  function change(): void {
    address.note("as", machine ? null : "machine");
    if (playback.untouched) playback.show(begin(recording));
  }

  let room = $state({ width: 0, height: 0 });
  const narrow = $derived(room.width < 500);
  const width = $derived(room.width - (narrow ? 0 : 116));
  const height = $derived(
    narrow ? 120 : Math.max((room.height + 16) / sensors.length - 16, 84),
  );

  // What is in sight follows from the place alone; most of it is the past.
  const span = $derived(narrow ? 72 : 144);
  const from = $derived(
    Math.min(
      Math.max(playback.position - span * 0.75, 0),
      times.length - 1 - span,
    ),
  );

  const reading = $derived(playback.reading);
  const sum = (each: (sensor: Sensor) => Uint32Array): number =>
    sensors.reduce((all, sensor) => all + each(sensor)[reading]!, 0);
  const sent = $derived(sum((sensor) => sensor.sent));
  const bytes = $derived(sum((sensor) => sensor.replay.bytes));
  const readings = $derived((reading + 1) * sensors.length);
  const odd = $derived(oddities(sensors, times, reading));

  let digest = $state("");
  modelDigest.then((said) => (digest = `digest ${said.slice(0, 8)}, identical on every node`));
  $effect(() => {
    const end = times.at(-1)!;
    frame.kind = "Recording";
    frame.status = `Jena, ${day(times[0]!)} to ${day(end)} ${year(end)}`;
    frame.note = machine
      ? "synthetic vibration: 2 mm/s, plus 1 mm/s per mbar of hourly pressure drop"
      : digest;
  });
  $effect(() => {
    frame.facts = [
      "samples/jena.csv",
      `reading ${count(reading + 1)} of ${count(times.length)}`,
    ];
  });
</script>

<div class="replay">
  <div class="answers">
    <Answer
      question="What was sent?"
      answer="{count(sent)} of {count(readings)} readings"
      reason="the rest were predicted within the error bound"
    />
    <Answer
      question="How much traffic was that?"
      answer="{kilobytes(bytes)} KB instead of {kilobytes(readings * 4)}"
      reason="compared with 4 bytes per reading"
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
    {#each room.width > 0 ? sensors : [] as sensor, i (sensor.name)}
      <Track
        {sensor}
        {times}
        {from}
        {span}
        {height}
        {narrow}
        position={playback.position}
        seek={(to) => playback.seek(to)}
      >
        {#if i === 0}
          {#if machine}<span>synthetic, derived from pressure</span>{/if}
          <button class="quiet" onclick={change}>
            {machine ? "Show pressure" : "Show as vibration"}
          </button>
        {/if}
      </Track>
    {/each}
  </div>
  <Axis {times} {from} {span} {width} />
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
  <Overview {sensors} {times} {playback} {from} {span} />
</div>

<style>
  .replay {
    display: flex;
    flex-direction: column;
    gap: 8px;
    height: 100%;
  }
  .answers {
    display: grid;
    grid-template-columns: repeat(3, minmax(0, 1fr));
    gap: var(--gap) 24px;
    margin-bottom: 8px;
  }
  .tracks {
    position: relative;
    flex: 1;
    min-height: 300px;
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
  @media (max-width: 700px) {
    .answers {
      grid-template-columns: minmax(0, 1fr);
      gap: 8px;
    }
    .replay {
      height: auto;
    }
    .tracks {
      flex: none;
      gap: 16px;
    }
    .now {
      display: none;
    }
  }
</style>
