<!-- Inspector.svelte: all that the recorder knows of the chosen mark. -->
<script lang="ts">
  import Curve from "./Curve.svelte";
  import { reach } from "./curve";
  import { facts } from "./facts";
  import type { Mark } from "./fleet";
  import { STEP } from "./history";
  import { memory } from "./memory.svelte";
  import type { Said } from "../recorder";
  import { exact, lasted } from "../words";
  import Sign from "./Sign.svelte";

  interface Props {
    mark: Mark;
    said: Said;
    /** What it is, and since when. */
    words: string;
    close: () => void;
  }
  let { mark, said, words, close }: Props = $props();

  const shown = $derived(facts(mark, said));
  const past = $derived(memory.past(mark.id));
</script>

<section aria-label={mark.name}>
  <div class="head">
    <Sign state={mark.state} />
    <h2>{mark.name}</h2>
    <button class="quiet" onclick={close}>Close</button>
  </div>
  <p class="words">{words}</p>
  {#if past}
    <p class="what">
      {#if past.hasValues}
        <b>{shown.reading}</b> over the last {lasted((reach(past, memory.time) * STEP) / 1000)}
      {:else}
        Status over the last 15 minutes
      {/if}
    </p>
    <Curve {past} now={memory.time} height={past.hasValues ? 130 : 12} />
  {/if}
  {#if shown.columns.length > 0}
    <table>
      <thead>
        <tr><th>Column</th><th>Reading</th><th>Predicted next</th><th>Regime</th></tr>
      </thead>
      <tbody>
        {#each shown.columns as column (column.name)}
          <tr>
            <th scope="row">{column.name}</th>
            <td>{exact(column.value)}</td>
            <td>{exact(column.expected)}</td>
            <td><Sign state={column.regime} /> {column.regime}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  {/if}
  <dl>
    {#each shown.rows as [name, text] (name)}
      <div>
        <dt>{name}</dt>
        <dd>{text}</dd>
      </div>
    {/each}
  </dl>
</section>

<style>
  .head {
    display: flex;
    align-items: center;
    gap: 8px;
  }
  h2 {
    flex: 1;
    min-width: 0;
    overflow: hidden;
    text-overflow: ellipsis;
    font-size: 15px;
    font-weight: 600;
  }
  .words,
  .what {
    color: var(--ink2);
    overflow-wrap: anywhere;
  }
  .what {
    margin-top: 12px;
  }
  .what b {
    margin-right: 4px;
    font-weight: 600;
    color: var(--ink);
  }
  table {
    width: 100%;
    margin-top: 12px;
    border-collapse: collapse;
  }
  th,
  td {
    height: 28px;
    padding: 0 12px 0 0;
    border-bottom: 1px solid var(--line);
    text-align: left;
    font-weight: 400;
    overflow-wrap: anywhere;
  }
  thead th,
  dt {
    color: var(--ink2);
  }
  td :global(svg) {
    display: inline-block;
    vertical-align: -2px;
  }
  dl {
    margin-top: 12px;
  }
  dl div {
    display: flex;
    gap: 12px;
    padding: 5px 0;
    border-bottom: 1px solid var(--line);
  }
  dt {
    flex: 0 0 108px;
  }
  dd {
    min-width: 0;
    overflow-wrap: anywhere;
  }
</style>
