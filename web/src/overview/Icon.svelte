<!-- Icon.svelte: a symbol for a device class of Home Assistant, or for any other device. -->
<script lang="ts" module>
  const DEVICE = "M7 7h10v10H7zM10 4v3m4-3v3m-4 10v3m4-3v3M4 10h3m-3 4h3m10-4h3m-3 4h3";
  const PATHS: [RegExp, string][] = [
    [/^alerts/i, "M5 17l2-3v-4a5 5 0 0 1 10 0v4l2 3zM11 20h2"],
    [/power|energy|voltage|current/i, "M13 4l-7 9h6l-1 7 7-9h-6z"],
    [/door|window|opening|contact|lock/i, "M7 20V4h10v16M5 20h14M14 12v1"],
    [/motion|occupancy|presence|person/i, "M12 5a3 3 0 1 0 .01 0M6 19a6 5 0 0 1 12 0"],
    [/temp|climate/i, "M10 13.5V6a2 2 0 0 1 4 0v7.5a3.8 3.8 0 1 1-4 0zM12 16.7v.1"],
    [/humid|moisture|water/i, "M12 4l4.5 7a5.5 5.5 0 1 1-9 0z"],
    [/light|illuminance/i, "M10 17v-2.5a5.5 5.5 0 1 1 4 0V17zM10.5 20h3"],
    [/switch|outlet/i, "M12 4v8M8 7a7 7 0 1 0 8 0"],
    [/battery/i, "M4 8h14v8H4zM21 11v2M8 11v2m3-2v2"],
    [/signal/i, "M6 18v-2m4 2v-5m4 5v-8m4 8V6"],
  ];
</script>

<script lang="ts">
  const { kind }: { kind: string } = $props();
</script>

<svg viewBox="-6 -6 36 36" width="34" height="34" aria-hidden="true">
  <path d={PATHS.find(([pattern]) => pattern.test(kind))?.[1] ?? DEVICE} />
</svg>

<style>
  svg {
    flex: none;
    border-radius: 50%;
    color: var(--accent, var(--adapting));
    background: color-mix(in srgb, currentColor 13%, transparent);
    fill: none;
    stroke: currentColor;
    stroke-width: 1.75;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
</style>
