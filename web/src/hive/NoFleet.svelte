<!-- NoFleet.svelte: nobody was asked yet, does not answer yet, or not at all. -->
<script lang="ts">
  import Answer from "../marks/Answer.svelte";

  let { state }: { state: string } = $props();
  const host = location.host;
  const where = "Start qresd with --http 7380 and open http://localhost:7380";
</script>

<div class="none">
  <div class="cells"></div>
  <div>
    {#if state === "error"}
      <Answer
        question="What went wrong?"
        answer="No recorder at this address"
        reason={where}
      />
    {:else if state === "asking"}
      <Answer
        question="Is my fleet healthy?"
        answer="Connecting to {host}"
        reason="Waiting for the recorder to respond."
      />
    {:else}
      <Answer
        question="Is my fleet healthy?"
        answer="No fleet yet"
        reason="{where}. Or try a demo:"
      />
      <a href="#god">Simulate a storm</a>
      <a href="#weather">Replay weather</a>
    {/if}
  </div>
</div>

<style>
  .none {
    display: flex;
    gap: 40px;
  }
  /* Where nodes will be. */
  .cells {
    --cell: 54px;
    flex: 0 1 calc(10 * var(--cell) + 1px);
    height: calc(10 * var(--cell) + 1px);
    max-height: calc(100dvh - 160px);
    background:
      linear-gradient(var(--line) 1px, transparent 1px) 0 0 / 100% var(--cell),
      linear-gradient(90deg, var(--line) 1px, transparent 1px) 0 0 / var(--cell) 100%;
  }
  a {
    display: inline-block;
    margin: 12px 4px 0 0;
    padding: 4px 12px;
    border: 1px solid var(--calm);
    border-radius: 6px;
    font-weight: 500;
    text-decoration: none;
  }
  a:hover {
    background: var(--line);
  }
  @media (max-width: 700px) {
    .cells {
      display: none;
    }
  }
</style>
