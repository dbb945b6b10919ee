<!-- Summary.svelte: the number of alerts, the first few of them, and advice that is not an alert. -->
<script lang="ts">
  import { alertCount, briefReason, handledCounts, isHandled, type Problem } from "../health/alerts";
  import { groupBy } from "../health/group";
  import Status from "../marks/Status.svelte";
  import type { Said } from "../recorder";
  import { LOOKS } from "../states";
  import { count, roughlyAgo, some } from "../words";
  import type { Device } from "./devices";
  import Icon from "./Icon.svelte";

  interface Props {
    said: Said;
    alerts: Problem[];
    devices: Device[] | undefined;
    /** By the recorder's clock; 0 while loading. */
    now: number;
    diskWarning: string;
    isKnown: boolean;
  }
  const { said, alerts, devices, now, diskWarning, isKnown }: Props = $props();

  const NAMED_MAX = 4;
  const open = $derived(alerts.filter((one) => !isHandled(one)));
  /** A failing target, broker or check of the recorder has no card, so this is its only place on the page. */
  const isOwn = ({ noun }: Problem): boolean => noun === "connection" || noun === "recorder check";
  /** Devices come first. Many faults of one kind must not hide those of another. */
  const named = $derived.by(() => {
    const kinds = groupBy(open.filter((one) => !isOwn(one)), ({ state }) => LOOKS[state].label);
    const firsts = [...kinds.values()].flatMap((same) => same.slice(0, NAMED_MAX));
    return [...firsts.filter(({ state }, i) => i < NAMED_MAX || LOOKS[state].severity === "fault"), ...open.filter(isOwn)];
  });
  const isNamed = (cause: string): boolean => named.some(({ state, series }) => state === "unprotected" && series?.replace(/:unit .*/s, "") === cause);
  const idleRules = $derived(devices?.length ? said.rules.filter(({ name, problem }) => problem && !isNamed(`rule:${name}`)) : []);
  const pendingCount = $derived(said.rules.filter(({ pending }) => pending > 0).length);
  const isUnheard = $derived(said.rules.length + alerts.length > 0 && said.status.notifications?.targets.length === 0);

  const [colour, verdict] = $derived.by(() => {
    if (!isKnown) return ["--calm", "The current state is unknown"];
    if (alerts.length > 0) return [open.length > 0 ? "--fault" : "--prestorm", alertCount(alerts)];
    if (!devices) return ["--calm", "Loading…"];
    if (devices.length === 0) return ["--calm", "No readings yet"];
    if (pendingCount > 0) return ["--prestorm", `${alertCount(alerts)}, but ${some(pendingCount, "rule")} pending`];
    if (idleRules.length > 0) return ["--prestorm", `${alertCount(alerts)}, but ${some(idleRules.length, "rule")} not in effect`];
    return [diskWarning ? "--prestorm" : "--ok", alertCount(alerts)];
  });
  const totals = $derived.by(() => {
    const entities = devices?.filter(({ names }) => names.isEntity) ?? [];
    const entityCount = new Set(entities.map(({ key }) => key)).size;
    const deviceCount = (devices?.length ?? 0) - entities.length;
    const parts = [
      deviceCount > 0 && some(deviceCount, "device"),
      entityCount > 0 && `${count(entityCount)} ${entityCount > 1 ? "entities" : "entity"}`,
      said.rules.length > 0 && some(said.rules.length, "rule"),
    ].filter(Boolean);
    return [...handledCounts(alerts), parts.length > 0 && `monitoring ${parts.join(", ")}`].filter(Boolean).join("; ");
  });
</script>

<section class="panel verdict" aria-label="Summary" style:--accent="var({colour})">
  <Icon kind="alerts" />
  <div aria-live="polite"><h2>{verdict}</h2></div>
  <p class="totals">{totals}</p>
  {#if alerts.length > 0 || diskWarning}<a class="details" href="#health">Details in Health</a>{/if}
  <ul>
    {#each named as one, i (i)}
      <li>
        <Status state={one.state} />
        <a class="subject" href={one.href ?? "#health"}>{one.subject}</a>
        <span>{briefReason(one)}{one.start && now ? ` (began ${roughlyAgo((now - one.start) / 1000)})` : ""}</span>
      </li>
    {/each}
    {#if open.length > named.length}<li><a href="#health">and {count(open.length - named.length)} more</a></li>{/if}
    {#each idleRules.slice(0, NAMED_MAX) as { name, problem } (name)}<li>Rule {name}: {problem}</li>{/each}
    {#if diskWarning && !isNamed("disk")}<li>{diskWarning}</li>{/if}
    {#if isUnheard}<li>Nobody is notified of alerts. <a href="#health">Set up notifications</a></li>{/if}
  </ul>
</section>

<style>
  section {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px 10px;
    color: var(--ink2);
    background: color-mix(in srgb, var(--accent) 6%, var(--raised));
  }
  div {
    max-width: calc(100% - 44px);
  }
  h2 {
    margin-right: 8px;
    font-size: 20px;
    line-height: 26px;
    color: var(--ink);
  }
  .totals {
    flex: auto;
  }
  ul {
    display: grid;
    flex-basis: 100%;
    gap: 6px;
  }
  ul:not(:has(li)) {
    display: none;
  }
  .subject {
    margin-right: 6px;
    font-weight: 600;
    color: var(--ink);
    text-decoration-color: var(--calm);
    text-underline-offset: 3px;
  }
  @media (max-width: 700px) {
    span {
      display: block;
      padding-left: 20px;
    }
  }
</style>
