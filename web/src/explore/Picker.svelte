<!-- Picker.svelte: searches streams, devices and fields, and selects series. -->
<script lang="ts">
  import { compare, labelOf } from "../naming";
  import { count } from "../words";
  import { colourOf, kindLabel } from "./appearance";
  import { legendOf } from "./panels";
  import { groupBy, idOf, type Naming, type Series } from "./series";
  import { SERIES_MAX, type View } from "./view";

  interface Props {
    catalog: Series[];
    naming: Naming | undefined;
    view: View;
    onchange: (series: Series[]) => void;
  }
  const { catalog, naming, view, onchange }: Props = $props();

  const PAGE_SIZE = 200;
  let search = $state("");
  let limit = $state(PAGE_SIZE);
  let showsAttributes = $state(false);
  const sorted = $derived(byDevice(catalog));
  const texts = $derived(sorted.map((one) => `${one.stream} ${labelOf(one)} ${deviceOf(one)?.name ?? ""} ${headingOf(one)}`.toLowerCase()));
  const terms = $derived(search.toLowerCase().split(/\s+/));
  const selected = $derived(view.query === undefined ? view.series : []);
  const { looks } = $derived(legendOf(selected, view));
  const ids = $derived(selected.map(idOf));
  const isListed = (one: Series): boolean => !one.isAttribute || showsAttributes || ids.includes(idOf(one));
  const matches = $derived(sorted.filter((one, i) => terms.every((t) => texts[i]!.includes(t)) && isListed(one)));
  const groups = $derived(groupBy(matches.slice(0, limit), headingOf));
  /** An entity has a stream for each route and unit. */
  const repeated = $derived.by(() => {
    const entities = groupBy(catalog.filter((one) => deviceOf(one)?.isEntity), ({ key }) => key);
    return new Set(entities.flatMap(([key, own]) => (own.some(({ stream }) => stream !== own[0]!.stream) ? key : [])));
  });

  /** The fields of a device keep their order. */
  function byDevice(all: Series[]): Series[] {
    return all
      .map((series) => ({ series, heading: headingOf(series), device: deviceOf(series)?.name ?? "" }))
      .sort((a, b) => compare(a.heading, b.heading) || compare(a.device, b.device))
      .map(({ series }) => series);
  }

  function deviceOf(series: Series) {
    return naming?.of({ ...series, field: "" });
  }

  /** The stream of an entity is only its unit or its identifier. */
  function headingOf(series: Series): string {
    const { isEntity, deviceClass } = deviceOf(series) ?? {};
    const kind = isEntity && (deviceClass || /^(\w+)\./.exec(series.stream)?.[1]);
    return kind ? kindLabel(kind) : series.stream;
  }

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
  {#each groups as [heading, own] (heading)}
    <div role="group" aria-label={heading}>
      <h2>{heading}</h2>
      {#each own as series (idOf(series))}
        {const index = $derived(ids.indexOf(idOf(series)))}
        <label title="{series.stream}:{labelOf(series)}">
          <input
            type="checkbox"
            checked={index >= 0}
            disabled={index < 0 && ids.length >= SERIES_MAX}
            style:accent-color={index >= 0 ? colourOf(looks[index]!.index) : undefined}
            onchange={() => toggle(series)}
          />
          {naming && (series.key || naming.of(series).field !== series.field) ? naming.of(series).name : labelOf(series)}
          {#if repeated.has(series.key) && series.stream !== heading}<small>{series.stream}</small>{/if}
        </label>
      {/each}
    </div>
  {/each}
  {#if matches.length > limit}
    <button class="quiet" onclick={() => (limit += PAGE_SIZE)}>Show more</button>
  {/if}
</div>
{#if catalog.some((one) => one.isAttribute)}
  <label><input type="checkbox" bind:checked={showsAttributes} /> List attributes</label>
{/if}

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
  small {
    flex: none;
    max-width: 40%;
    margin-left: auto;
    overflow: hidden;
    font-size: 12px;
    font-style: italic;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  label:hover {
    background: var(--line);
  }
</style>
