<!-- RulePreview.svelte: how often a rule would have fired, as the recorder computes it. -->
<script lang="ts">
  import { display, withUnit } from "../display.svelte";
  import { splitSeries } from "../naming";
  import { count, duration, exact, some } from "../words";
  import { timestamp } from "../zone.svelte";

  interface Props {
    name: string;
    /** Empty while the form is incomplete. */
    expression: string;
    /** The owner has seen the result, or that there can be none. */
    isShown: boolean;
  }
  let { name, expression, isShown = $bindable() }: Props = $props();

  interface Preview {
    from_ms: number | null;
    to_ms: number;
    series: number;
    fired: number;
    firing: number;
    problem: string | null;
    latest: { stream: string; series: string; start_ms: number; end_ms: number | null; worst: number | null }[];
  }

  const SHOWN_COUNT = 5;
  let preview = $state.raw<Preview>();
  let error = $state("");

  async function load(query: URLSearchParams, signal: AbortSignal): Promise<void> {
    const response = await fetch(`api/v1/rules/preview?${query.toString()}`, { signal }).catch(() => undefined);
    const content = await response?.json().catch(() => undefined);
    if (signal.aborted) return;
    const isInvalid = response?.status === 400;
    if (response?.ok && content) preview = content as Preview;
    else error = `${isInvalid ? "This rule is not valid" : "No preview"}: ${content?.message ?? "the recorder is not responding"}.`;
    isShown = !isInvalid;
  }

  $effect(() => {
    const query = new URLSearchParams({ name, expression });
    const abort = new AbortController();
    [preview, error, isShown] = [undefined, "", false];
    const timer = setTimeout(() => expression && void load(query, abort.signal), 300);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  });

  function summarise({ from_ms: from, to_ms: to, series, fired, firing }: Preview): string {
    const seconds = (to - (from ?? to)) / 1000;
    const period = seconds > 29.5 * 86400 ? "in the last 30 days" : `in the ${duration(seconds)} for which there are readings`;
    const times = fired === 0 ? "never have fired" : `have fired ${fired === 1 ? "once" : `${count(fired)} times`}`;
    return `It would ${times} ${period}${series > 1 ? `, across ${count(series)} series` : ""}.${firing ? " It fires as soon as you save it." : ""}`;
  }

  function describe({ stream, series, start_ms: start, end_ms: end, worst }: Preview["latest"][number]): string {
    const [field, key] = splitSeries(series);
    const shown = display.of({ stream, field, key });
    const parts = [
      end === null ? "ongoing" : duration((end - start) / 1000),
      worst !== null && `worst ${withUnit(exact(Number(worst.toPrecision(7))), shown.unit)}`,
      preview!.series > 1 && shown.name,
    ];
    return `${timestamp(start)}: ${parts.filter(Boolean).join(", ")}`;
  }
</script>

<div class="panel">
  <h3>Preview</h3>
  <div role="status">
    {#if preview}
      {#if preview.series > 0}<p>{summarise(preview)}</p>{/if}
      {#if preview.problem}<p role="alert">{preview.series > 0 ? "Some readings are not checked" : "It would check nothing"}: {preview.problem}.</p>{/if}
    {:else if error}
      <p role="alert">{error}</p>
    {:else}
      <p>{expression ? "Checking the last 30 days…" : "Complete the condition to see how often it would have fired."}</p>
    {/if}
  </div>
  {#if preview?.fired}
    <ul>
      {#each preview.latest.slice(0, SHOWN_COUNT) as alert (alert)}<li><small>{describe(alert)}</small></li>{/each}
      {#if preview.fired > SHOWN_COUNT}<li><small>and {some(preview.fired - SHOWN_COUNT, "earlier alert")}</small></li>{/if}
    </ul>
  {/if}
</div>
