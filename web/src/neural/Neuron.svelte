<!-- Neuron.svelte: the prediction of one reading, its five stages and the residuals. -->
<script lang="ts">
  import { MediaQuery } from "svelte/reactivity";
  import { address } from "../address.svelte";
  import { frame } from "../frame.svelte";
  import Answer from "../marks/Answer.svelte";
  import Axis from "../marks/Axis.svelte";
  import PlaybackBar from "../marks/PlaybackBar.svelte";
  import { predict, quantity, type Recording } from "../recording";
  import Choice from "../replay/Choice.svelte";
  import SourcePicker from "../replay/SourcePicker.svelte";
  import Diagram from "./Diagram.svelte";
  import { explain, moment } from "./moment";
  import Surprises from "./Surprises.svelte";

  let { recording }: { recording: Recording } = $props();

  const { playback, timeline, fields, qres } = $derived(recording);
  const wanted = $derived(address.get("sensor") ?? "temperature");
  const field = $derived(
    fields.find(({ name }) => name === wanted) ??
      fields.find(({ name }) => name.toLowerCase() === wanted) ??
      fields[0]!,
  );
  const guesses = $derived(predict(qres, field));
  const reading = $derived(playback.reading);
  const now = $derived(moment(field, guesses, reading));

  let room = $state({ width: 0, height: 0 });
  const narrow = new MediaQuery("(max-width: 900px)");
  const short = new MediaQuery("(max-height: 760px)");
  const span = $derived(Math.min(narrow.current ? 48 : 96, timeline.length));
  const from = $derived(
    Math.min(Math.max(reading - Math.round(span * 0.75), 0), timeline.length - span),
  );
  const surprise = (at: number): number => field.values[at]! - guesses.expectedValue[at]!;

  $effect(() => {
    frame.note = "computed in your browser with the node's integer arithmetic";
  });
</script>

<div class="neuron">
  <SourcePicker>
    <Choice
      label="Field"
      value={field.name}
      options={fields.map(({ name }) => name)}
      choose={(name) => address.note("sensor", name)}
    />
  </SourcePicker>
  <div class="answers">
    <Answer
      question="What was predicted?"
      answer={now.isPredicted ? quantity(field, now.expected) : "No prediction"}
      reason="for {timeline.full(reading)}"
    />
    <Answer
      question="What was measured?"
      answer={quantity(field, now.measured)}
      reason={now.isPredicted
        ? `residual ${quantity(field, surprise(reading))}, anomaly score ${now.score.toFixed(1)} bits`
        : "the first reading and nulls are not predicted"}
    />
    <Answer question="Which predictor was selected?" {...explain(now)} />
  </div>
  <div
    class="room"
    bind:clientWidth={room.width}
    bind:clientHeight={room.height}
  >
    {#if room.width > 0}
      <Diagram
        moment={now}
        {field}
        {timeline}
        stamp="{field.name} {timeline.times[reading]} {now.measured}"
        narrow={narrow.current}
        width={room.width}
        height={Math.max(room.height - 36, 244)}
      />
    {/if}
  </div>
  <PlaybackBar {playback} />
  <div>
    <h3>Residual <span>measured minus predicted, on a square-root scale</span></h3>
    <Surprises
      {surprise}
      {from}
      {span}
      {reading}
      width={room.width}
      height={short.current ? 32 : 64}
      seek={(to) => playback.seek(to)}
    />
    <Axis {timeline} {from} {span} width={room.width} />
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
  @media (max-width: 900px) {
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
