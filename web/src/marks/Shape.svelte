<!-- Shape.svelte: the mark of a regime, 10 px wide, within an SVG. -->
<script lang="ts">
  import { REGIMES } from "../regimes";
  import { LOOKS } from "../states";

  interface Props {
    regime: number;
    x: number;
    y: number;
  }
  let { regime, x, y }: Props = $props();
  const { path, colour, isHollow } = $derived(LOOKS[REGIMES[regime]!]);
</script>

<path
  class={REGIMES[regime]}
  style:fill={isHollow ? "none" : `var(${colour})`}
  style:stroke={isHollow ? `var(${colour})` : "none"}
  stroke-width="2"
  d={path}
  transform="translate({x} {y})"
/>
