<!-- SiteOverview.svelte: the active alerts, the pinned charts, and a card for each device. -->
<script lang="ts">
  import Connected from "../health/Connected.svelte";
  import Site from "../overview/Site.svelte";
</script>

<Connected purpose="Overview shows the latest values, last contact and state of each device, and your pinned charts.">
  {#snippet children(said)}<Site {said} />{/snippet}
</Connected>
