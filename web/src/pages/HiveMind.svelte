<!-- HiveMind.svelte: the swarm of the recorder as a graph. -->
<script lang="ts">
  import Connected from "../health/Connected.svelte";
  import Fleet from "../hive/Fleet.svelte";
</script>

<Connected purpose="Hive Mind shows the nodes and links of a swarm, a group of recorders that learn a model together.">
  {#snippet children(said)}<Fleet {said} />{/snippet}
</Connected>
