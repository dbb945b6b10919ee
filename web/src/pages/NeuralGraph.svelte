<!-- NeuralGraph.svelte: the five stages in which a node predicts a reading. -->
<script lang="ts">
  import Recorded from "../replay/Recorded.svelte";
  import Neuron from "../neural/Neuron.svelte";
  import { suppress, type Recording } from "../recording";
  import { CALM } from "../regimes";

  /** The reading that ended the calm of the second sensor, temperature. */
  function begin({ qres, fields }: Recording): number {
    return suppress(qres, fields[1]!).runs.find(({ regime }) => regime !== CALM)?.from ?? 0;
  }
</script>

<Recorded {begin}>
  {#snippet children(recording)}<Neuron {recording} />{/snippet}
</Recorded>
