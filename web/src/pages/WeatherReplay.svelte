<!--
  WeatherReplay.svelte: three sensors of a weather station, replayed: what was
  sent, how much that is, and what is odd.
-->
<script lang="ts">
  import Recorded from "../replay/Recorded.svelte";
  import Replay, { begin } from "../weather/Replay.svelte";
</script>

<Recorded {begin}>
  {#snippet children(recording)}<Replay {recording} />{/snippet}
</Recorded>
