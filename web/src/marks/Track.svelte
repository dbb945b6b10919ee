<!--
  Track.svelte: one sensor over time: its regime, what was measured within what
  the receiver expects, a tick for each reading that was sent, and its present.
-->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { quantity, type Sensor } from "../recording";
  import { ADAPTING, CALM, REGIMES, WIDTHS, runAt } from "../regimes";
  import type { Timeline } from "../replay/timeline";
  import { decimal } from "../words";
  import { segments } from "./gaps";
  import { MEANINGS } from "./meanings";
  import Shape from "./Shape.svelte";

  interface Props {
    sensor: Sensor;
    timeline: Timeline;
    /** The first reading in sight, how many are, and the present one. */
    from: number;
    span: number;
    position: number;
    height: number;
    /** On a phone, name and present stand above. */
    narrow: boolean;
    seek: (reading: number) => void;
    children?: Snippet;
  }
  let {
    sensor,
    timeline,
    from,
    span,
    position,
    height,
    narrow,
    seek,
    children,
  }: Props = $props();

  let width = $state(0);
  let title = $state(0);
  const LINE = 19; // of the regime
  const TOP = 28; // of the curve

  const floor = $derived(height - 16); // of the curve
  const reading = $derived(Math.floor(position));
  const first = $derived(Math.floor(from));
  const last = $derived(Math.min(Math.ceil(from + span), timeline.length - 1));
  const regime = $derived(sensor.replay.regime[reading]!);
  const x = (i: number): number => ((i - from) / span) * width;
  // What is long is drawn anew with each reading, and moved in between.
  const at = (i: number): number => ((i - first) / span) * width;

  const range = $derived.by(() => {
    let low = Infinity;
    let high = -Infinity;
    for (let i = first; i <= last; i++) {
      // Comparisons skip the NaN of a missing reading.
      for (const value of [sensor.values[i]!, sensor.replay.low[i]!, sensor.replay.high[i]!]) {
        if (value < low) low = value;
        if (value > high) high = value;
      }
    }
    const missing = Math.max(sensor.allowed * 10 - (high - low), 0) / 2;
    return { low: low - missing, high: high + missing };
  });
  const y = (value: number): number =>
    floor - ((value - range.low) / (range.high - range.low || 1)) * (floor - TOP);

  const points = (values: Float64Array, run: number[]): string =>
    run.map((i) => `${at(i).toFixed(1)} ${y(values[i]!).toFixed(1)}`).join("L");
  // "h0" draws a dot for a reading between two gaps.
  const curve = $derived(
    segments(first, last, timeline.gaps, sensor.values).map((run) => `M${points(sensor.values, run)}h0`).join(""),
  );
  const band = $derived.by(() => {
    const { low, high } = sensor.replay;
    return segments(first, last, timeline.gaps, sensor.values, low, high)
      .map((run) => `M${points(high, run)}L${points(low, run.reverse())}Z`)
      .join("");
  });
  const ticks = $derived.by(() => {
    let path = "";
    for (let i = first; i <= last; i++) {
      if (sensor.replay.sent[i]) path += `M${at(i).toFixed(1)} ${height - 11}v9`;
    }
    return path;
  });

  const spans = $derived(
    sensor.runs.filter((run) => run.from <= last && run.until > first),
  );
  /** Each is named where it begins, if there is room. */
  const labels = $derived.by(() => {
    const ends = spans.map((run) => ({
      ...run,
      right: Math.min(x(run.until), width),
      label: Math.max(x(run.from), narrow ? 0 : title),
      text: `${REGIMES[run.regime]!} ${timeline.short(run.from)}`,
    }));
    let limit = Math.min(x(timeline.length), width);
    return ends
      .reverse()
      .filter((run) => run.regime !== CALM)
      .map((run) => {
        const room = limit - run.label;
        const marked = room > 12 && run.right > run.label;
        if (marked) limit = run.label;
        return { ...run, marked, named: room > run.text.length * 6.5 + 22 };
      })
      .filter((run) => run.marked);
  });

  const present = $derived.by(() => {
    const next = Math.ceil(position);
    const part = timeline.gaps[next] ? 0 : position - reading;
    return sensor.values[reading]! * (1 - part) + sensor.values[next]! * part;
  });
  const start = $derived(Math.ceil(from));
  const seen = $derived(sensor.taken[reading]! - (sensor.taken[start - 1] ?? 0));
  const sent = $derived(
    sensor.sent[reading]! - (start > 0 ? sensor.sent[start - 1]! : 0),
  );
  const value = $derived(sensor.values[reading]!);
  const said = $derived(regime === ADAPTING ? "LEARNING" : REGIMES[regime]!);
  const summary = $derived(
    `${sensor.name} at ${timeline.zoned(reading)}: ${quantity(sensor, value)}, ` +
      `${said} since ${timeline.zoned(runAt(sensor.runs, reading).from)}; ${sent} of ${seen} readings sent`,
  );

  function choose(event: PointerEvent): void {
    if (event.button !== 0) return;
    const box = (event.currentTarget as Element).getBoundingClientRect();
    seek(Math.round(from + ((event.clientX - box.left) / box.width) * span));
  }
</script>

<section class="track">
  <h3 bind:offsetWidth={title}>{sensor.name}{@render children?.()}</h3>
  <div class="plot" bind:clientWidth={width} style:height="{height}px">
    <svg
      {width}
      {height}
      role="img"
      aria-label={summary}
      onpointerdown={choose}
    >
      <path class="hair" d="M0 {LINE}.5H{width}M0 {height - 0.5}H{width}" />
      <g transform="translate({x(first)} 0)">
        {#each spans as run (run.from)}
          {#if run.regime !== CALM}
            <rect
              class="shade {REGIMES[run.regime]}"
              x={at(run.from)}
              y={LINE}
              width={at(run.until) - at(run.from)}
              height={floor + 3 - LINE}
            />
            <rect
              class={REGIMES[run.regime]}
              x={at(run.from)}
              y={LINE + 0.5 - WIDTHS[run.regime]! / 2}
              width={at(run.until) - at(run.from)}
              height={WIDTHS[run.regime]}
            />
          {/if}
        {/each}
        <path class="band" d={band} />
        <path class="curve" d={curve} />
        <path class="tick" d={ticks} />
      </g>
      <rect
        class="ahead"
        x={x(position)}
        y={LINE - 3}
        width={Math.max(width - x(position), 0)}
        height={height - LINE + 3}
      />
      <path class="now" d="M{Math.round(x(position)) + 0.5} {LINE}V{height}" />
      {#each labels as run (run.from)}
        <g
          class={{ later: run.from > reading }}
          transform="translate({run.label} 0)"
        >
          <title>{MEANINGS[run.regime]}</title>
          <Shape regime={run.regime} x={6} y={8} />
          {#if run.named}
            <text x="16" y="12">{run.text}</text>
          {/if}
        </g>
      {/each}
      {#if !Number.isNaN(present)}
        <circle class="now" cx={Math.round(x(position)) + 0.5} cy={y(present)} r="3.5" />
      {/if}
    </svg>
  </div>
  <div class="present">
    <p class="value">{Number.isNaN(value) ? "No data" : decimal(value, sensor.places)}</p>
    <p class="unit">± {sensor.allowed} {sensor.unit}</p>
    {#if regime !== CALM}
      <p class="state" title={MEANINGS[regime]}>
        <svg width="12" height="12" aria-hidden="true">
          <Shape {regime} x={6} y={6} />
        </svg>{said}
      </p>
    {/if}
    <p class="sent">{sent} of {seen} sent</p>
  </div>
</section>

<style>
  .track {
    display: grid;
    grid-template-columns: minmax(0, 1fr) 116px;
  }
  h3 {
    grid-area: 1 / 1;
    justify-self: start;
    align-self: start;
    z-index: 1;
    padding-right: 16px;
    line-height: 16px;
    font-weight: 600;
  }
  .plot {
    grid-area: 1 / 1;
    min-width: 0;
  }
  svg[role="img"] {
    position: relative;
    cursor: pointer;
    touch-action: pan-y;
  }
  text {
    font-size: 12px;
    /* The line of the present goes behind it. */
    stroke: var(--bg);
    stroke-width: 5;
    paint-order: stroke;
  }
  .later {
    opacity: 0.4;
  }
  .hair {
    stroke: var(--border);
  }
  .prestorm {
    fill: var(--prestorm);
  }
  .storm {
    fill: var(--storm);
  }
  .adapting {
    fill: var(--adapting);
  }
  .shade {
    opacity: 0.08;
  }
  .band {
    fill: var(--band);
  }
  .curve,
  .tick {
    fill: none;
    stroke: var(--ink);
    stroke-width: 1.5;
    stroke-linejoin: round;
    stroke-linecap: round;
  }
  .ahead {
    fill: var(--bg);
    opacity: 0.68;
  }
  .now {
    fill: var(--bg);
    stroke: var(--ink);
  }
  circle.now {
    stroke-width: 1.5;
  }
  .present {
    position: relative;
    padding-top: 16px;
    text-align: right;
    color: var(--ink2);
    font-size: 12px;
    line-height: 16px;
  }
  .value {
    font-size: 20px;
    line-height: 24px;
    font-weight: 600;
    color: var(--ink);
  }
  .state {
    display: flex;
    justify-content: flex-end;
    align-items: center;
    gap: 4px;
    color: var(--ink);
  }
  .sent {
    position: absolute;
    right: 0;
    bottom: -2px;
  }
  @media (max-width: 700px) {
    .track {
      grid-template-columns: auto minmax(0, 1fr);
      row-gap: 4px;
    }
    .plot {
      grid-area: 2 / 1 / 3 / 3;
    }
    .present {
      display: flex;
      justify-content: flex-end;
      gap: 8px;
      padding: 0;
      white-space: nowrap;
    }
    .value {
      font-size: 15px;
      line-height: 16px;
    }
    .sent,
    .state {
      display: none;
    }
  }
</style>
