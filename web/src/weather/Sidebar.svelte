<!-- Sidebar.svelte: the data source, the debug panel, the plotted fields and the legend. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import { address } from "../address.svelte";
  import { MEANINGS } from "../marks/meanings";
  import Shape from "../marks/Shape.svelte";
  import type { Field, Recording } from "../recording";
  import { REGIMES } from "../regimes";
  import Choice from "../replay/Choice.svelte";
  import { source } from "../replay/source.svelte";
  import SourcePicker from "../replay/SourcePicker.svelte";

  interface Props {
    recording: Recording;
    fields: Field[];
    children: Snippet;
  }
  let { recording, fields, children }: Props = $props();
</script>

<div class="sidebar">
  <div class="first"><SourcePicker /></div>
  {@render children()}
  {#if recording.kind !== "sample"}
    <section>
      <h2>Fields and error bounds</h2>
      {#each fields as field, i (i)}
        {const others = $derived(recording.fields.filter((one) => one === field || !fields.includes(one)))}
        <div class="field">
          <Choice
            label="Field {i + 1}"
            value={field.name}
            options={others.map(({ name }) => name)}
            choose={(name) =>
              fields.map((one) => (one === field ? name : one.name))
                .forEach((one, track) => address.note(`field${track + 1}`, one))}
          />
          ±
          <input
            type="number"
            min="0"
            step="any"
            aria-label="Error bound of {field.name}"
            value={field.allowed}
            onchange={(event) => source.setBound(field.name, event.currentTarget.valueAsNumber)}
          />
        </div>
      {/each}
    </section>
  {/if}
  <section>
    <h2>Sensor states</h2>
    {#each REGIMES as name, regime (name)}
      <p>
        <svg width="12" height="18" aria-hidden="true"><Shape {regime} x={6} y={9} /></svg>
        <span><b>{name}</b>{name === "adapting" ? " (LEARNING)" : ""}: {MEANINGS[regime]}</span>
      </p>
    {/each}
  </section>
</div>

<style>
  .sidebar {
    display: flex;
    flex-direction: column;
    gap: var(--gap);
    padding: 4px 4px 0 16px;
    border-left: 1px solid var(--line);
    overflow: hidden auto;
  }
  h2,
  b {
    font-weight: 600;
    color: var(--ink);
  }
  p,
  .field {
    display: grid;
    grid-template-columns: auto 1fr;
    gap: 6px;
    margin-top: 4px;
    color: var(--ink2);
  }
  .field {
    grid-template-columns: minmax(0, 1fr) auto 76px;
    align-items: center;
  }
  input {
    height: 28px;
    padding: 0 6px;
    border: 1px solid var(--calm);
    border-radius: 6px;
    font: inherit;
    color: var(--ink);
    background: none;
  }
  @media (max-width: 1000px) {
    .sidebar {
      display: contents;
    }
    .first {
      order: -1;
    }
  }
</style>
