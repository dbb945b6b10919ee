<!--
  Diagram.svelte: the five layers of one prediction. A new reading flashes the
  inputs and sends pulses along the links. CSS animates both, without script.
-->
<script lang="ts">
  import type { Field } from "../recording";
  import type { Timeline } from "../replay/timeline";
  import { decimal } from "../words";
  import { graph, LAYERS } from "./network";
  import { horizontal, vertical } from "./geometry";
  import { ONE, type Moment } from "./moment";

  interface Props {
    moment: Moment;
    field: Field;
    timeline: Timeline;
    /** Identifies the reading; a change starts a wave of pulses. */
    stamp: string;
    width: number;
    height: number;
    narrow: boolean;
  }
  let { moment, field, timeline, stamp, width, height, narrow }: Props = $props();

  /** The time in which a pulse crosses one layer. */
  const STAGE_MS = 200;

  const { nodes, links } = $derived(graph(moment, field, timeline));
  const layout = $derived(narrow ? vertical(width) : horizontal(width, height));
  const paths = $derived(links.map(layout.path));

  // A wave reaches the output before the next starts, however fast readings arrive.
  let wave = $state("");
  let isTravelling = $state(false);
  $effect.pre(() => {
    if (isTravelling || wave === stamp) return;
    wave = stamp;
    isTravelling = true;
    setTimeout(() => (isTravelling = false), STAGE_MS * (LAYERS.length - 1));
  });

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

<div class={["graph", { narrow }]} style:height="{layout.height}px" style:--stage="{STAGE_MS}ms">
  <svg {width} height={layout.height} aria-hidden="true">
    {#each links as { from, level, isNegative }, i (i)}
      <path
        class={["link", { negative: isNegative, strong: from.isSelected || (tap && from.tap === picked) }]}
        d={paths[i]}
        stroke-width={0.75 + 4 * level}
      />
    {/each}
    {#key wave}
      {#each links as { from, to, level }, i (i)}
        <path
          class="pulse"
          d={paths[i]}
          pathLength="1"
          stroke-width={level > 0 ? 5 + 7 * level : 0}
          style:--layer={from.layer}
          style:--layers={to.layer - from.layer}
        />
      {/each}
    {/key}
  </svg>
  {#each LAYERS as { name, line }, layer (name)}
    {const at = $derived(layout.heading(layer))}
    <section class={["layer", { small: layer < 2 }]}>
      <h3 style:left="{at.x}px" style:top="{at.y}px">
        <b>{name}</b>
        <span>{line}{layer === 0 && field.unit ? ` in ${field.unit}` : ""}</span>
      </h3>
      <ul>
        {#each nodes.filter((node) => node.layer === layer) as node (node.slot)}
          {const box = $derived(layout.box(node))}
          <li
            class={{ strong: node.isSelected || (tap && node.tap === picked) }}
            style:left="{box.x - box.width / 2}px"
            style:top="{box.y - box.height / 2}px"
            style:width="{box.width}px"
            style:height="{box.height}px"
            onpointerenter={() => (picked = node.tap)}
            onpointerleave={() => (picked = undefined)}
          >
            <span>{node.label}</span>
            <b>{node.value}</b>
            {#if layer === 0 && moment.isPredicted}
              {#key wave}<i class="flash" style:--level={node.level}></i>{/key}
            {/if}
          </li>
        {/each}
      </ul>
    </section>
  {/each}
</div>

<p class="exact" role="status">
  {#if tap}
    This change has weight <b>{decimal(tap.weight / ONE, 6)}</b>, stored as the integer
    <b>{tap.weight}</b> in units of 1/65536.
  {:else}
    A step is one unit of the integers that encode the readings. The NLMS (normalised least mean
    squares) filter learns the weights. Wider links carry larger values; dashed links carry negative
    values. Point at a change, or press ↓, for its exact weight.
  {/if}
</p>

<style>
  .graph {
    position: relative;
    white-space: nowrap;
  }
  h3,
  li,
  .flash {
    position: absolute;
  }
  h3 {
    display: flex;
    flex-direction: column;
    column-gap: 6px;
    background: var(--bg);
  }
  b {
    font-weight: 600;
  }
  span,
  .exact {
    font-size: 12px;
    color: var(--ink2);
  }
  li {
    display: flex;
    flex-direction: column;
    align-items: center;
    justify-content: center;
    border: 1px solid var(--border);
    border-radius: 6px;
    background: var(--raised);
    font-size: 15px;
  }
  li.strong {
    border: 2px solid var(--adapting);
  }
  .small li {
    flex-direction: row;
    justify-content: space-between;
    padding: 0 6px;
    font-size: 12px;
  }
  .narrow li {
    font-size: 12px;
  }
  .narrow h3 {
    flex-direction: row;
  }
  .narrow .small li {
    flex-direction: column;
    justify-content: center;
    line-height: 15px;
  }
  .narrow .small li span {
    font-size: 10px;
    word-spacing: -2px;
  }
  path {
    fill: none;
    stroke: var(--adapting);
  }
  .link:not(.strong) {
    stroke: var(--calm);
    opacity: 0.7;
  }
  .negative {
    stroke-dasharray: 5 3;
  }
  .pulse {
    opacity: 0;
    stroke-linecap: round;
    stroke-dasharray: 0.01 2;
  }
  .flash {
    inset: -1px;
    border-radius: inherit;
    opacity: 0;
    box-shadow:
      0 0 0 2px var(--adapting),
      0 0 14px var(--adapting);
  }
  @media (prefers-reduced-motion: no-preference) {
    .pulse {
      animation: travel calc(var(--layers) * var(--stage)) linear calc(var(--layer) * var(--stage));
    }
    .flash {
      animation: flash calc(3 * var(--stage)) ease-in;
    }
  }
  @keyframes travel {
    from {
      opacity: 1;
    }
    to {
      opacity: 1;
      stroke-dashoffset: -1;
    }
  }
  @keyframes flash {
    from {
      opacity: calc(0.3 + 0.7 * var(--level));
    }
  }
  .exact {
    margin-top: 4px;
    line-height: 16px;
  }
</style>
