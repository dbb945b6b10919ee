<!-- HiveMind.svelte: the swarm of the recorder as a graph. -->
<script lang="ts">
  import { address } from "../address.svelte";
  import Connected from "../health/Connected.svelte";
  import Fleet from "../hive/Fleet.svelte";

  // Release 0.3 showed curves and streams here, and its links must keep working.
  $effect(() => {
    const [, stream] = /^stream (.+)/s.exec(address.get("mark") ?? "") ?? [];
    if (address.get("as") === "curves") location.replace("#explore");
    else if (stream) location.replace(`#health?stream=${encodeURIComponent(stream)}`);
  });
</script>

<Connected purpose="Hive Mind shows the nodes and links of a swarm, a group of recorders that learn a model together.">
  {#snippet children(said)}<Fleet {said} />{/snippet}
</Connected>
