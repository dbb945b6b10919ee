<!-- Reasons.svelte: the alerts of a device or series, and the states of its other rules. -->
<script lang="ts">
  import { briefReason, byToken, isHandled } from "../health/alerts";
  import { RULE_STATES } from "../health/tables";
  import Status from "../marks/Status.svelte";
  import { duration } from "../words";
  import type { Condition } from "./devices";

  const { condition, now, isOverdue = false }: { condition: Condition; now: number; isOverdue?: boolean } = $props();

  const { alerts, checks } = $derived(condition);
  /** A rule can check an entity in both of its routes. */
  const distinct = $derived([...new Map(checks.map((one) => [`${one.state} ${one.rule}`, one])).values()]);
  const others = $derived(distinct.filter(({ rule, state }) => !alerts.some((one) => one.state === RULE_STATES[state] && one.rule === rule)));
</script>

{#each alerts as alert, i (i)}
  <small>
    <Status state={alert.state} />{#if isHandled(alert)}{alert.acknowledged ? `Acknowledged${byToken(alert.acknowledgedBy)}` : `Silenced${byToken(alert.silencedBy)}`}.{/if}
    {briefReason(alert)}
  </small>
{/each}
{#each others as { rule, limit, state, since_ms }, i (i)}
  <small>
    {#if state === "ok" && isOverdue}
      <Status state="stale" /> Rule “{rule}”{limit && ` (${limit})`}
    {:else if state === "ok"}
      <Status state="healthy" label="OK" /> Rule “{rule}”{limit && ` (${limit})`}
    {:else}
      <Status state={RULE_STATES[state]} /> {rule}{#if since_ms}, for {duration((now - since_ms) / 1000)}{/if}
    {/if}
  </small>
{/each}

<style>
  small {
    grid-column: 1 / -1;
    margin-top: 4px;
    font-size: 12px;
    color: var(--ink2);
  }
</style>
