<!-- Neuron.svelte: what a node expected of one reading, why, and what came. -->
<script lang="ts">
  import { address } from "../address.svelte";
  import { frame } from "../frame.svelte";
  import Answer from "../marks/Answer.svelte";
  import Axis from "../marks/Axis.svelte";
  import PlaybackBar from "../marks/PlaybackBar.svelte";
  import type { Recording } from "../recording";
  import { clock, count, day, decimal } from "../words";
  import Diagram from "./Diagram.svelte";
  import { GUESSES, LEARNED, moment } from "./moment";
  import Surprises from "./Surprises.svelte";

  let { recording }: { recording: Recording } = $props();

  const { playback, times, sensors, table } = $derived(recording);
  const wanted = $derived(address.get("sensor") ?? "temperature");
  const sensor = $derived(
    sensors.find(({ name }) => name.toLowerCase() === wanted) ?? sensors[0]!,
  );
  const guesses = $derived(table.guesses(sensor.column));
  const reading = $derived(playback.reading);
  const now = $derived(moment(sensor, guesses, reading));

  let room = $state({ width: 0, height: 0 });
  const narrow = $derived(room.width < 700);
  const span = $derived(narrow ? 48 : 96);
  const from = $derived(
    Math.min(
      Math.max(reading - Math.round(span * 0.75), 0),
      times.length - span,
    ),
  );
  const surprise = (at: number): number =>
    sensor.values[at]! - (guesses.expectedValue[at]! || sensor.values[at]!);
  const say = (value: number): string =>
    `${decimal(value, sensor.places)} ${sensor.unit}`;

  const sent = $derived(sensor.replay.sent[reading] === 1);
  const believed = $derived(sensor.replay.expected[reading]!);
  const why = $derived(
    now.chosen === LEARNED
      ? `from its last ${["no", "one", "two", "three", "four", "five", "six", "seven", "eight"][guesses.taps]!} changes, weighted`
      : `from "${GUESSES[now.chosen]!}", recently the best predictor`,
  );

  $effect(() => {
    frame.kind = "Recording";
    frame.status = `Jena, ${sensor.name.toLowerCase()}, ${day(times[reading]!)} ${clock(times[reading]!)}`;
    frame.facts = [
      "samples/jena.csv",
      `reading ${count(reading + 1)} of ${count(times.length)}`,
    ];
    frame.note = "integer arithmetic: identical on every processor";
  });
</script>

<div class="neuron">
  <div class="answers">
    <Answer
      question="What was predicted?"
      answer={say(now.expected)}
      reason={why}
    />
    <Answer
      question="What was measured?"
      answer={say(now.measured)}
      reason="residual {decimal(Math.abs(now.measured - now.expected), sensor.places)}, anomaly score {now.surprise.toFixed(1)} bits"
    />
    <Answer
      question="Was it sent?"
      answer={sent ? "Sent" : "Suppressed"}
      reason="the receiver predicted {say(believed)}"
    />
  </div>
  <div
    class="room"
    bind:clientWidth={room.width}
    bind:clientHeight={room.height}
  >
    {#if room.width > 0}
      <Diagram
        moment={now}
        {sensor}
        {times}
        width={room.width}
        height={Math.max(room.height - 30, 250)}
      />
    {/if}
  </div>
  <PlaybackBar {playback}>
    {#each sensors as one (one.name)}
      <button
        class="quiet"
        aria-pressed={one === sensor}
        onclick={() => address.note("sensor", one.name.toLowerCase())}
      >
        {one.name}
      </button>
    {/each}
  </PlaybackBar>
  <div>
    <h3>Residual <span>measured minus predicted, for each reading</span></h3>
    <Surprises
      {sensor}
      {surprise}
      {from}
      {span}
      {reading}
      width={room.width}
      height={64}
      seek={(to) => playback.seek(to)}
    />
    <Axis {times} {from} {span} width={room.width} />
  </div>
</div>

<style>
  .neuron {
    display: flex;
    flex-direction: column;
    gap: 12px;
    height: 100%;
  }
  .answers {
    display: grid;
    grid-template-columns: repeat(3, minmax(0, 1fr));
    gap: 8px 24px;
  }
  .room {
    flex: 1;
    min-height: 280px;
  }
  h3 {
    font-weight: 600;
  }
  h3 span {
    margin-left: 4px;
    font-weight: 400;
    color: var(--ink3);
  }
  @media (max-width: 700px) {
    .neuron {
      height: auto;
    }
    .answers {
      grid-template-columns: minmax(0, 1fr);
    }
    .room {
      flex: none;
    }
  }
</style>
