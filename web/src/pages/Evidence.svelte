<!-- Evidence.svelte: each claim, what was measured, and the command for it. -->
<script lang="ts">
  import { frame } from "../frame.svelte";
  import { allHold, claims, holds, measured, verdict, version } from "../evidence/claims";
  import Again from "../evidence/Again.svelte";
  import Answer from "../marks/Answer.svelte";

  const date = measured.slice(0, 10);

  frame.kind = "Stored results";
  frame.status = date;
  frame.facts = [`QRES ${version}`, "seed 1"];
  frame.note = "every run is bit-identical on all processors";
</script>

<div class="answers">
  <Answer
    question="Do the project's published claims hold?"
    answer={verdict}
    reason={allHold ? "these results do not describe your recorder or fleet" : "failed claims are listed first"}
  />
  <Answer
    question="Where do the results come from?"
    answer="Stored with this release"
    reason="to verify one, press Run again or paste its command into a terminal"
  />
  <Answer question="When were they measured?" answer={date} reason="with QRES {version}" />
</div>
<table>
  <thead>
    <tr>
      <th scope="col">Claim</th>
      <th scope="col">Stored result</th>
      <th scope="col">Command</th>
      <th scope="col" class="run">Digest</th>
    </tr>
  </thead>
  <tbody>
    {#each claims as claim (claim.command)}
      {const [first, ...others] = $derived(claim.findings)}
      <tr class={{ breaks: !holds(claim) }}>
        <th scope="row">
          <span aria-hidden="true">{holds(claim) ? "✓" : "✕"}</span>
          {holds(claim) ? "" : "Does not hold: "}
          {#each claim.claim.split("`") as part, i (i)}
            {#if i % 2}<code>{part}</code>{:else}{part}{/if}
          {/each}
        </th>
        <td>
          {#if others.length === 0}
            {first?.text}
          {:else}
            <details>
              <summary>{first?.text}</summary>
              <ul>
                {#each others as finding, i (i)}
                  <li>{finding.holds ? "" : "✕ "}{finding.text}</li>
                {/each}
              </ul>
            </details>
          {/if}
        </td>
        <td><code>{claim.command}</code></td>
        <td class="run"><Again {claim} /></td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  .answers {
    display: grid;
    grid-template-columns: repeat(3, minmax(0, 1fr));
    gap: var(--gap) 24px;
    margin-bottom: 16px;
  }
  table {
    width: 100%;
    border-collapse: collapse;
  }
  th,
  td {
    padding: 8px 24px 8px 0;
    border-bottom: 1px solid var(--line);
    text-align: left;
    vertical-align: top;
    font-weight: 400;
  }
  thead th {
    font-size: 12px;
    color: var(--ink2);
  }
  tbody th {
    width: 32%;
    padding-left: 20px;
    font-weight: 500;
  }
  tbody th span {
    float: left;
    margin-left: -20px;
    color: var(--ink2);
  }
  .breaks th,
  .breaks th span {
    color: var(--fault);
  }
  summary {
    cursor: pointer;
  }
  li,
  code {
    font-size: 12px;
    color: var(--ink2);
  }
  li {
    margin: 4px 0 0 16px;
  }
  .run {
    padding-right: 0;
    text-align: right;
    white-space: nowrap;
  }
  @media (max-width: 1199px) {
    th,
    td {
      padding-block: 6px;
      padding-right: 16px;
    }
  }
  @media (max-width: 700px) {
    .answers {
      grid-template-columns: minmax(0, 1fr);
      gap: 8px;
    }
    thead {
      display: none;
    }
    tr {
      display: block;
      padding: 8px 0;
      border-bottom: 1px solid var(--line);
    }
    tbody th,
    td {
      display: block;
      width: auto;
      padding: 2px 0 2px 20px;
      border: 0;
    }
    .run {
      text-align: left;
    }
  }
</style>
