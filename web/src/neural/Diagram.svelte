<!--
  Diagram.svelte: the predictor, stage by stage: last changes, their weights
  (the wider a line, the heavier), three guesses, and what came of the one that
  is heard.
-->
<script lang="ts">
  import type { Sensor } from "../recording";
  import { change, clock, decimal } from "../words";
  import { GUESSES, LEARNED, type Moment } from "./moment";

  interface Props {
    moment: Moment;
    sensor: Sensor;
    times: Float64Array;
    width: number;
    height: number;
  }
  let { moment, sensor, times, width, height }: Props = $props();

  const ONE = 65536; // of Q16.16
  const narrow = $derived(width < 700);

  /* Where things stand. On a narrow page the guesses are below the changes. */
  const at = $derived.by(() => {
    const list = 52; // below two lines of heading
    if (narrow) {
      const row = 24;
      const guesses = list + moment.taps.length * row + 20;
      const gap = 8;
      const box = { width: (width - 2 * gap - 2) / 3, height: 56 };
      const scale = guesses + 52 + box.height + 28;
      return {
        list,
        row,
        time: 0,
        change: 96,
        zero: 100 + (width - 150) / 2,
        bar: (width - 170) / 2,
        weight: width,
        heads: [0, guesses, scale] as const,
        left: [0, 0, 0] as const,
        box,
        boxes: [0, 2, 1].map((i) => ({ x: i * (box.width + gap), y: guesses + 52 })),
        scale: { x: 44, top: scale + 52, bottom: scale + 52 + 180, width: 86 },
      };
    }
    const row = (height - list) / moment.taps.length;
    const guess = Math.round(width * 0.447);
    const box = { width: Math.min(168, width * 0.17), height: 58 };
    const middle = list + (height - list) / 2 - box.height / 2;
    const away = Math.min((height - list - box.height) / 2 - 12, 145);
    const axis = Math.round(width * 0.77);
    return {
      list,
      row,
      time: 0,
      change: 106,
      zero: 168,
      bar: 56,
      weight: 262,
      heads: [0, 0, 0] as const,
      left: [0, guess, axis - 70] as const,
      box,
      boxes: [middle - away, middle + away, middle].map((y) => ({ x: guess, y })),
      scale: {
        x: axis,
        top: list + 4,
        bottom: height - 4,
        width: Math.min(88, width * 0.07),
      },
    };
  });
  const total = $derived(narrow ? at.scale.bottom + 8 : height);

  /* Bars: the largest change of all eight fills the room. */
  const largest = $derived(
    Math.max(...moment.taps.map((tap) => Math.abs(tap.change)), sensor.allowed / 4),
  );
  const rows = $derived.by(() => {
    const box = at.boxes[LEARNED]!;
    const wide = moment.taps.map(({ weight }) =>
      Math.min(Math.max((Math.abs(weight) / ONE) * 50, 1), 14),
    );
    const all = wide.reduce((sum, one) => sum + one + 2, -2);
    let end = box.y + at.box.height / 2 - all / 2;
    return moment.taps.map((tap, i) => {
      const y = at.list + (i + 0.5) * at.row;
      const x = at.weight + 10;
      const to = box.x - 10;
      const middle = (x + to) / 2;
      const into = end + wide[i]! / 2;
      end += wide[i]! + 2;
      return {
        ...tap,
        y,
        size: (Math.abs(tap.change) / largest) * at.bar,
        line: `M${x} ${y}C${middle} ${y} ${middle} ${into} ${to} ${into}`,
        wide: wide[i]!,
      };
    });
  });

  /* The scale holds what was expected, all that may stay silent, what came. */
  const scale = $derived.by(() => {
    const { expected, measured } = moment;
    const low = Math.min(expected - sensor.allowed, measured);
    const high = Math.max(expected + sensor.allowed, measured);
    const spare = (high - low) * 0.16;
    const range = high - low + 2 * spare;
    const { top, bottom } = at.scale;
    const y = (value: number): number =>
      bottom - ((value - low + spare) / range) * (bottom - top);
    const step = [0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20].find(
      (one) => range / one <= 7,
    ) ?? 50;
    const marks = [];
    for (let i = Math.ceil((low - spare) / step); i * step <= high + spare; i++) {
      marks.push({ y: y(i * step), text: decimal(i * step, step < 0.1 ? 2 : step < 1 ? 1 : 0) });
    }
    // Two texts of two lines need 44 px.
    const [e, m] = [y(expected), y(measured)];
    const push = Math.max(44 - Math.abs(e - m), 0) / 2;
    const side = m > e ? 1 : -1;
    return {
      marks,
      expected: e,
      measured: m,
      high: y(expected + sensor.allowed),
      low: y(expected - sensor.allowed),
      texts: [e - side * push, m + side * push] as const,
    };
  });
  const off = $derived(Math.abs(moment.measured - moment.expected));

  let picked = $state<number>();
  const tap = $derived(picked === undefined ? undefined : moment.taps[picked]);

  function press(event: KeyboardEvent): void {
    const by = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!by || (event.target as Element).matches("select, input")) return;
    event.preventDefault();
    const last = moment.taps.length - 1;
    picked = Math.min(Math.max((picked ?? (by > 0 ? -1 : 1)) + by, 0), last);
  }
</script>

<svelte:window onkeydown={press} />

{#snippet heading(i: 0 | 1 | 2, name: string, line: string)}
  <text class="name" x={at.left[i]} y={at.heads[i] + 13}>{name}</text>
  <text class="faint" x={at.left[i]} y={at.heads[i] + 31}>{line}</text>
{/snippet}

<svg {width} height={total} aria-hidden="true">
  {@render heading(0, "Recent changes", `${sensor.unit} from one reading to the next`)}
  {@render heading(1, "Three predictors", "with their recent mean error")}
  {@render heading(2, "Predicted and measured", `${sensor.unit}; the band is the error bound`)}

  {#each rows as row, i (i)}
    <!-- svelte-ignore a11y_no_static_element_interactions (arrow keys do it) -->
    <g
      class="tap"
      class:picked={picked === i}
      data-weight={row.weight}
      onpointerenter={() => (picked = i)}
      onpointerleave={() => (picked = undefined)}
    >
      <rect
        class="catch"
        x="0"
        y={row.y - at.row / 2}
        width={at.weight + 8}
        height={at.row}
      />
      <text class="faint" x={at.time} y={row.y + 4}>
        {row.reading < 0 ? "" : clock(times[row.reading]!)}
      </text>
      <text x={at.change} y={row.y + 4} text-anchor="end">
        {change(row.change, sensor.places)}
      </text>
      <path class="zero" d="M{at.zero + 0.5} {row.y - 6}v12" />
      <rect
        class="bar"
        x={row.change < 0 ? at.zero - row.size : at.zero + 1}
        y={row.y - 4}
        width={row.size}
        height="8"
      />
      <text class="faint" x={at.weight} y={row.y + 4} text-anchor="end">
        × {decimal(row.weight / ONE, 2)}
      </text>
      {#if !narrow}
        <path
          class="line"
          class:against={row.weight < 0}
          d={row.line}
          stroke-width={row.wide}
        />
      {/if}
    </g>
  {/each}

  {#each moment.guesses as guess, i (i)}
    {@const box = at.boxes[i]!}
    <g class="guess" class:heard={moment.chosen === i}>
      <rect x={box.x + 0.5} y={box.y + 0.5} width={at.box.width} height={at.box.height} rx="6" />
      <text class="small" x={box.x + 12} y={box.y + 22}>{GUESSES[i]}</text>
      <text class="value" x={box.x + 12} y={box.y + 43}>
        {decimal(guess.value, sensor.places)}
      </text>
      {#if !narrow}
        <text
          class="faint"
          x={box.x + at.box.width - 12}
          y={box.y + 43}
          text-anchor="end">± {guess.off.toFixed(sensor.places)}</text
        >
      {/if}
    </g>
  {/each}
  {#if !narrow}
    {@const box = at.boxes[moment.chosen]!}
    {@const start = box.x + at.box.width}
    {@const end = at.scale.x - 34}
    {@const y = box.y + at.box.height / 2}
    <path
      class="voice"
      d="M{start} {y}C{(start + end) / 2} {y} {(start + end) / 2} {scale.expected} {end} {scale.expected}"
    />
  {/if}

  <path class="zero" d="M{at.scale.x + 0.5} {at.scale.top}V{at.scale.bottom}" />
  {#each scale.marks as mark (mark.text)}
    <path class="zero" d="M{at.scale.x - 4} {mark.y}h4" />
    {#if narrow || Math.abs(mark.y - scale.expected) > 10}
      <text class="faint" x={at.scale.x - 9} y={mark.y + 4} text-anchor="end">
        {mark.text}
      </text>
    {/if}
  {/each}
  <rect
    class="band"
    x={at.scale.x + 1}
    y={scale.high}
    width={at.scale.width}
    height={scale.low - scale.high}
  />
  <path class="voice" d="M{at.scale.x + 1} {scale.expected}h{at.scale.width}" />
  <path
    class="fall"
    d="M{at.scale.x + at.scale.width / 2} {scale.expected}V{scale.measured}"
  />
  <circle
    class="came"
    cx={at.scale.x + at.scale.width / 2}
    cy={scale.measured}
    r="5.5"
  />
  {#each [moment.expected, moment.measured] as value, i (i)}
    {@const x = at.scale.x + at.scale.width + 16}
    <text class="large" {x} y={scale.texts[i]! + 1}>
      {decimal(value, sensor.places)}
    </text>
    <text class="small" {x} y={scale.texts[i]! + 17}>
      {i === 0 ? `predicted, ± ${sensor.allowed}` : "measured"}
    </text>
  {/each}
  {#if Math.abs(scale.texts[0] - scale.texts[1]) > 84}
    <text
      x={at.scale.x + at.scale.width + 16}
      y={(scale.texts[0] + scale.texts[1]) / 2 + 9}
    >
      {decimal(off, sensor.places)}
      {sensor.unit} residual
    </text>
  {/if}
</svg>

<p class="exact" role="status">
  {#if tap}
    The change at {clock(times[Math.max(tap.reading, 0)]!)} has weight
    <b>{decimal(tap.weight / ONE, 6)}</b>, stored as the integer
    <b>{tap.weight}</b> in units of 1/65536.
  {:else}
    Point at a change, or press ↓, to see its exact weight.
  {/if}
</p>

<div class="unseen"><table>
  <caption>Inputs and weights of the predictor</caption>
  <thead>
    <tr><th>Time</th><th>Change in {sensor.unit}</th><th>Weight</th></tr>
  </thead>
  <tbody>
    {#each moment.taps as one, i (i)}
      <tr>
        <td>{clock(times[Math.max(one.reading, 0)]!)}</td>
        <td>{change(one.change, sensor.places)}</td>
        <td>{one.weight / ONE}</td>
      </tr>
    {/each}
  </tbody>
</table></div>

<style>
  text {
    font-size: 13px;
  }
  .name,
  .value,
  .large {
    font-weight: 600;
  }
  .value {
    font-size: 15px;
  }
  .large {
    font-size: 20px;
  }
  .faint {
    font-size: 12px;
    fill: var(--ink3);
  }
  .small {
    font-size: 12px;
    fill: var(--ink2);
  }
  .catch {
    fill: none;
    pointer-events: all;
  }
  .zero {
    stroke: var(--border);
  }
  .bar {
    fill: var(--ink2);
  }
  .line {
    fill: none;
    stroke: var(--calm);
    opacity: 0.7;
  }
  .against {
    stroke-dasharray: 5 3;
  }
  .picked .line {
    stroke: var(--ink);
    opacity: 1;
  }
  .picked .faint {
    fill: var(--ink);
  }
  .guess rect {
    fill: var(--raised);
    stroke: var(--border);
  }
  .guess .value {
    fill: var(--ink2);
  }
  .heard rect {
    stroke: var(--ink);
    stroke-width: 1.5;
  }
  .heard .value,
  .heard .small {
    fill: var(--ink);
  }
  .voice {
    fill: none;
    stroke: var(--ink);
    stroke-width: 1.5;
  }
  .band {
    fill: var(--band);
  }
  .fall {
    stroke: var(--ink);
    stroke-width: 2;
  }
  .came {
    fill: var(--ink);
  }
  .exact {
    color: var(--ink2);
    min-height: 18px;
  }
  .exact b {
    font-weight: 600;
    color: var(--ink);
  }
</style>
