<!-- Picker.svelte: searches streams, devices and fields, and selects series. -->
<script lang="ts">
  import { labelOf } from "../naming";
  import { count } from "../words";
  import { colourOf } from "./appearance";
  import { legendOf } from "./panels";
  import { groupBy, idOf, type Series } from "./series";
  import { SERIES_MAX, type View } from "./view";

  interface Props {
    catalog: Series[];
    view: View;
    onchange: (series: Series[]) => void;
  }
  const { catalog, view, onchange }: Props = $props();

  const PAGE_SIZE = 200;
  let search = $state("");
  let limit = $state(PAGE_SIZE);
  const texts = $derived(catalog.map((one) => `${one.stream} ${labelOf(one)}`.toLowerCase()));
  const terms = $derived(search.toLowerCase().split(/\s+/));
  const matches = $derived(catalog.filter((_, i) => terms.every((t) => texts[i]!.includes(t))));
  const selected = $derived(view.query === undefined ? view.series : []);
  const { looks } = $derived(legendOf(selected, view));
  const ids = $derived(selected.map(idOf));

  function toggle(series: Series): void {
    const others = selected.filter((one) => idOf(one) !== idOf(series));
    onchange(others.length < selected.length ? others : [...selected, series]);
  }
</script>

<input
  type="search"
  aria-label="Search streams, devices and fields"
  placeholder="Search stream, device or field"
  bind:value={search}
/>
<p>
  <span>{count(matches.length)} series</span>
  <button
    class="quiet"
    disabled={matches.length === 0}
    onclick={() => onchange(matches.slice(0, SERIES_MAX))}
  >
    {matches.length > SERIES_MAX ? `Plot ${SERIES_MAX}` : "Plot all"}
  </button>
  <button class="quiet" disabled={ids.length === 0} onclick={() => onchange([])}>Clear</button>
</p>
{#if ids.length >= SERIES_MAX && catalog.length > SERIES_MAX}<p>At most {SERIES_MAX} series can be plotted.</p>{/if}
<div class="catalog">
  {#each groupBy(matches.slice(0, limit), (one) => one.stream) as [stream, own] (stream)}
    <div role="group" aria-label={stream}>
      <h2>{stream}</h2>
      {#each own as series (idOf(series))}
        {@const index = ids.indexOf(idOf(series))}
        <label>
          <input
            type="checkbox"
            checked={index >= 0}
            disabled={index < 0 && ids.length >= SERIES_MAX}
            style:accent-color={index >= 0 ? colourOf(looks[index]!.index) : undefined}
            onchange={() => toggle(series)}
          />
          {labelOf(series)}
        </label>
      {/each}
    </div>
  {/each}
  {#if matches.length > limit}
    <button class="quiet" onclick={() => (limit += PAGE_SIZE)}>Show more</button>
  {/if}
</div>

<style>
  p,
  label {
    display: flex;
    align-items: center;
    color: var(--ink2);
  }
  span {
    flex: 1;
  }
  .catalog {
    flex: 1;
    overflow: auto;
    overflow-wrap: anywhere;
  }
  h2 {
    margin-top: 8px;
    font-weight: 600;
  }
  label {
    gap: 4px;
    padding: 3px 0;
    cursor: pointer;
  }
  label:hover {
    background: var(--line);
  }
</style>
