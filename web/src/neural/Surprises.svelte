<!--
  Surprises.svelte: how far off the node was, reading by reading: bars from
  zero, measured minus expected.
-->
<script lang="ts">
  interface Props {
    /** Measured minus expected, in the field's unit; NaN without a prediction. */
    surprise: (reading: number) => number;
    from: number;
    span: number;
    reading: number;
    width: number;
    height: number;
    seek: (reading: number) => void;
  }
  let { surprise, from, span, reading, width, height, seek }: Props =
    $props();

  const step = $derived(width / span);
  const bars = $derived.by(() => {
    const all = Array.from({ length: span }, (_, i) => surprise(from + i) || 0);
    const most = Math.max(...all.map(Math.abs), Number.MIN_VALUE);
    const half = height / 2 - 1;
    return all.map((value, i) => {
      // Small ones must be seen beside large ones: a root, as in no axis.
      const size = Math.sqrt(Math.abs(value) / most) * half;
      return {
        reading: from + i,
        x: i * step,
        y: value > 0 ? height / 2 - size : height / 2,
        size: Number.isNaN(surprise(from + i)) ? 0 : Math.max(size, 0.5),
      };
    });
  });

  function choose(event: PointerEvent): void {
    if (event.button !== 0) return;
    const box = (event.currentTarget as Element).getBoundingClientRect();
    seek(from + Math.floor((event.clientX - box.left) / step));
  }
</script>

<svg {width} {height} aria-hidden="true" onpointerdown={choose}>
  <rect class="catch" {width} {height} />
  <path class="zero" d="M0 {height / 2}H{width}" />
  {#each bars as bar (bar.reading)}
    <rect
      class={["bar", { present: bar.reading === reading, ahead: bar.reading > reading }]}
      x={bar.x}
      y={bar.y}
      width={Math.max(step - 2, 1)}
      height={bar.size}
    />
  {/each}
</svg>

<style>
  svg {
    cursor: pointer;
  }
  .catch {
    fill: none;
    pointer-events: all;
  }
  .zero {
    stroke: var(--border);
  }
  .bar {
    fill: var(--calm);
  }
  .ahead {
    opacity: 0.35;
  }
  .present {
    fill: var(--ink);
  }
</style>
