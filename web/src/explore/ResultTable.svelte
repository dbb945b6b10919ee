<!-- ResultTable.svelte: the result of one statement as a table. -->
<script lang="ts">
  import { some } from "../words";
  import { timeLabel } from "../zone.svelte";
  import type { Sheet } from "./answer";

  const { sheet }: { sheet: Sheet } = $props();

  const PAGE_SIZE = 100;
  let limit = $state(PAGE_SIZE);
  const { title, columns, rows } = $derived(sheet);
</script>

<p>{title}: {some(rows.length, "row")}</p>
{#if rows.length > 0}
  <!-- The keyboard must be able to scroll it. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div role="group" aria-label={title} tabindex="0">
    <table>
      <thead><tr>{#each columns as name, i (i)}<th>{name}</th>{/each}</tr></thead>
      <tbody>
        {#each rows.slice(0, limit) as row, i (i)}
          <tr>
            {#each row as cell, j (j)}
              <td>{columns[j] === "time" && typeof cell === "number" ? timeLabel(cell) : cell}</td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
    {#if rows.length > limit}<button class="quiet" onclick={() => (limit += PAGE_SIZE)}>Show more</button>{/if}
  </div>
{/if}

<style>
  div {
    max-height: var(--table-height, 60dvh);
    overflow: auto;
  }
  table {
    border-spacing: 0;
    white-space: nowrap;
  }
  th,
  td {
    padding: 3px 24px 3px 8px;
    border-bottom: 1px solid var(--line);
    text-align: left;
  }
  th {
    position: sticky;
    top: 0;
    background: var(--raised);
    font-weight: 600;
  }
</style>
