<!-- Axis.svelte: the times below charts that share one. -->
<script lang="ts">
  import type { Timeline } from "../replay/timeline";

  interface Props {
    timeline: Timeline;
    from: number;
    span: number;
    width: number;
  }
  let { timeline, from, span, width }: Props = $props();

  const first = $derived(Math.floor(from));
  // The zone occupies the right end.
  const marks = $derived(timeline.ticks(first, span, width).filter(({ x }) => x < width - 96));
</script>

<svg {width} height="16" aria-hidden="true">
  <g transform="translate({((first - from) / span) * width} 0)">
    {#each marks as mark, i (i)}
      <text x={mark.x} y="12" text-anchor="middle">{mark.text}</text>
    {/each}
  </g>
  <text x={width} y="12" text-anchor="end">{timeline.zoneAt(Math.min(first + span, timeline.length - 1))}</text>
</svg>

<style>
  svg {
    flex: none;
  }
  text {
    font-size: 12px;
    fill: var(--ink3);
  }
</style>
