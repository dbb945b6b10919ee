<!-- Table.svelte: a titled table. On a phone each row is a block, so no text is cut off. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { count } from "../words";
  import Status from "../marks/Status.svelte";
  import { LOOKS } from "../states";
  import { access } from "../writer.svelte";
  import Actions from "./Actions.svelte";
  import type { Handling } from "./alerts";
  import type { Row } from "./tables";

  interface Props {
    title: string;
    /** The headers of the name and of each cell. */
    headers: string[];
    rows: Row[];
    filter: string;
    /** Without this text, an empty table is omitted. */
    empty?: string;
    pageSize?: number;
    children?: Snippet;
  }
  let { title, headers, rows, filter, empty = "", pageSize = 12, children }: Props = $props();

  const TIME = /^[-\d]+ [:\d]+ UTC\S*$/;
  let extra = $state(0);
  const textOf = (row: Row): string =>
    [row.name, row.detail, ...row.states.map((one) => LOOKS[one].label), ...row.cells].join("\n").toLowerCase();
  const isRelevant = ({ id, silence, acknowledged, silencedUntil }: Handling): boolean =>
    Boolean(acknowledged ?? silencedUntil) || access.mayHandle((id ?? silence)!);
  const found = $derived(filter ? rows.filter((row) => textOf(row).includes(filter.toLowerCase())) : rows);
  const shown = $derived(found.slice(0, pageSize + extra));
  const hasStates = $derived(rows.some(({ states }) => states.length > 0));
  /** Once shown, the column stays, so that it can report that a token has been revoked. */
  let hadActions = false;
  const hasActions = $derived(rows.some(({ handling }) => handling) && (hadActions ||= rows.some(({ handling }) => handling && isRelevant(handling))));
  const columns = $derived([headers[0], hasStates && "Status", ...headers.slice(1), hasActions && "Actions"].filter(Boolean));
</script>

{#if rows.length > 0 || empty}
  <section class="panel" aria-label={title}>
    <div class="title">
      <h2>{title} <span>{count(found.length)}</span></h2>
      {@render children?.()}
    </div>
    {#if shown.length > 0}
      <table>
        <thead>
          <tr>
            {#each columns as header (header)}<th scope="col">{header}</th>{/each}
          </tr>
        </thead>
        <tbody>
          <!-- The controls stay with their alert when the list changes. -->
          {#each shown as { name, detail, href, states, label, cells, handling }, i (handling?.id ?? handling?.silence ?? i)}
            <tr>
              <th scope="row">
                {#if href}<a {href}>{name}</a>{:else}{name}{/if}
                {#if detail}<small>{#each detail.split(/(?<=[,=.])/) as part, k (k)}{part}<wbr />{/each}</small>{/if}
              </th>
              {#if hasStates}<td class="status">{#each states as one (one)}<Status state={one} {label} />{/each}</td>{/if}
              {#each cells as cell, k (k)}
                {const [text = "", ...notes] = $derived(cell.split("\n"))}
                <td data-header={headers[k + 1]} class={{ time: TIME.test(text) }}>{text}{#if notes.length > 0}<small>{notes.join(" ")}</small>{/if}</td>
              {/each}
              {#if hasActions}<td class="actions">{#if handling}<Actions {name} {handling} />{/if}</td>{/if}
            </tr>
          {/each}
        </tbody>
      </table>
    {:else}
      <p>{rows.length > 0 ? "No rows match the filter." : empty}</p>
    {/if}
    {#if found.length > shown.length}
      <button class="framed" onclick={() => (extra += 200)}>
        Show more ({count(found.length - shown.length)} remaining)
      </button>
    {/if}
  </section>
{/if}

<style>
  .title {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 16px;
  }
  small {
    display: block;
    font-size: 11px;
    line-height: 15px;
  }
  small,
  h2 span,
  thead th,
  p {
    font-weight: 400;
    color: var(--ink3);
  }
  table {
    width: 100%;
    border-collapse: collapse;
  }
  th,
  td {
    padding: 5px 16px 5px 0;
    text-align: left;
    vertical-align: baseline;
    overflow-wrap: anywhere;
  }
  th {
    font-weight: 500;
  }
  thead th {
    white-space: nowrap;
  }
  thead th:first-child {
    width: 24%;
  }
  thead th:nth-child(2) {
    width: 13%;
  }
  tbody tr {
    border-top: 1px solid var(--line);
  }
  [data-header] {
    min-width: 7.5em;
    color: var(--ink2);
  }
  .time {
    white-space: nowrap;
  }
  .actions {
    width: 220px;
    padding-right: 0;
  }
  a {
    text-decoration-color: var(--calm);
    text-underline-offset: 3px;
  }
  @media (max-width: 900px) {
    thead {
      display: none;
    }
    table {
      margin-top: 8px;
    }
    tbody tr {
      display: flex;
      flex-wrap: wrap;
      justify-content: space-between;
      padding: 8px 0;
    }
    th,
    td {
      padding: 1px 0;
    }
    [data-header] {
      display: grid;
      grid-template-columns: 96px minmax(0, 1fr);
      width: 100%;
      white-space: normal;
    }
    small {
      grid-column: 2;
    }
    .actions {
      width: 100%;
      padding-top: 6px;
    }
    [data-header]::before {
      content: attr(data-header);
      color: var(--ink3);
    }
  }
</style>
