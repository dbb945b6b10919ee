<!-- Health.svelte: the alerts, sensors and connections of the recorder. -->
<script lang="ts">
  import Connected from "../health/Connected.svelte";
  import Report from "../health/Report.svelte";
</script>

<Connected purpose="Health lists a recorder's alerts, and the last contact, losses and backlog of its sources.">
  {#snippet children(said)}<Report {said} />{/snippet}
</Connected>
