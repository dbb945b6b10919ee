<!-- DebugPanel.svelte: the current frame, its readings and the measured compression. -->
<script lang="ts">
  import { quantity, type Field, type Sensor } from "../recording";
  import type { Timeline } from "../replay/timeline";
  import { count } from "../words";
  import { traffic } from "./traffic";

  interface Props {
    fields: Field[];
    sensors: Sensor[];
    timeline: Timeline;
    reading: number;
  }
  let { fields, sensors, timeline, reading }: Props = $props();

  const total = $derived(traffic(sensors, reading));
  const rows = $derived([
    ["Frame", `${count(reading + 1)} of ${count(timeline.length)}`],
    [timeline.isTimed ? "Time" : "Position", timeline.zoned(reading)],
    ...fields.map((field) => [field.name, quantity(field, field.values[reading]!)]),
    ["Size as float32", `${count(total.raw)} bytes`],
    ["Size as sent", `${count(total.bytes)} bytes`],
    ["Compression ratio", total.ratio],
    ...sensors.map((sensor) => [`${sensor.name} ratio`, traffic([sensor], reading).ratio]),
  ]);
</script>

<section aria-labelledby="debug">
  <h2 id="debug">Debug panel</h2>
  <dl>
    {#each rows as [name, value], i (i)}
      <div><dt>{name}</dt><dd>{value}</dd></div>
    {/each}
  </dl>
  <p>Measured from the first frame to this one. The compression is lossy, within the error bounds.</p>
</section>

<style>
  h2,
  dd {
    font-weight: 600;
    white-space: nowrap;
  }
  div {
    display: flex;
    justify-content: space-between;
    gap: 8px;
    padding: 4px 0;
    border-bottom: 1px solid var(--line);
  }
  dt,
  p {
    color: var(--ink2);
    overflow-wrap: anywhere;
  }
  p {
    margin-top: 6px;
    font-size: 12px;
  }
</style>
