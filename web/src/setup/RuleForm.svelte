<!-- RuleForm.svelte: adds or changes one rule of the dashboard. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { behaviourOf } from "../behaviour";
  import { display, withUnit } from "../display.svelte";
  import { exact } from "../words";
  import { compose, decompose, LENGTH_UNITS, NO_DATA, OPERATORS, selectorOf, statesOf, suggestName } from "./rule_draft";
  import type { Draft, Settings, StoredRule } from "./rule_draft";
  import RulePreview from "./RulePreview.svelte";
  import type { Reading } from "./setup.svelte";

  interface Props {
    settings: Settings;
    series: Reading[];
    /** Undefined for a new one. */
    rule: StoredRule | undefined;
    error: string;
    onsave: (name: string, expression: string) => Promise<void>;
    oncancel: () => void;
  }
  const { settings, series, rule, error, onsave, oncancel }: Props = $props();

  const choices = $derived.by(() => {
    const own = series.map((one) => ({ one, selector: selectorOf(one, settings), label: display.of(one).name }));
    const shared = series.filter((one) => one.key && !display.of(one).isEntity);
    const all = shared.map((one) => ({ one, selector: selectorOf(one, settings, true), label: `${display.of(one).field} of each ${one.stream} device` }));
    return [...own, ...all].filter(({ selector }, i, list) => list.findIndex((other) => other.selector === selector) === i);
  });
  const targetNames = $derived([...new Set(settings.targets.map(({ name }) => name))]);
  const usualTargets = $derived(targetNames.filter((name) => settings.targets.some((one) => one.name === name && one.is_default)));

  function conditionFor(one: Reading): Pick<Draft, "operator" | "value"> {
    // The present state is more likely the normal one: a closed Zigbee door is `true`, and a dry leak sensor `false`.
    const first = statesOf(one).find(([value]) => value !== String(one.value));
    return { operator: first || one.isText || typeof one.value === "string" ? "=" : ">", value: first?.[0] ?? "" };
  }

  function firstDraft(): Draft | undefined {
    if (!rule) return series[0] && { selector: selectorOf(series[0], settings), ...conditionFor(series[0]), length: "", lengthUnit: "m", rest: "", targets: undefined };
    const found = decompose(rule.expression);
    return found?.targets?.some((name) => !targetNames.includes(name)) ? undefined : found;
  }

  /** Without one, the rule is edited as text. */
  let draft = $state(untrack(firstDraft));
  let text = $state(untrack(() => rule?.expression ?? ""));
  let typedName = $state(untrack(() => rule?.name));
  let isPreviewed = $state(false);
  let isSaving = $state(false);

  const choice = $derived(choices.find(({ selector }) => selector === draft?.selector));
  const unit = $derived(choice ? display.of(choice.one).unit : "");
  const states = $derived(choice ? statesOf(choice.one) : []);
  const isComplete = $derived(!draft || (draft.operator === NO_DATA ? draft.length : draft.value).trim() !== "");
  const expression = $derived(draft ? compose(draft) : text.trim());
  const name = $derived.by(() => {
    const state = draft?.operator.match(/^!?=/) ? (states.find(([value]) => value === draft!.value)?.[1] ?? draft.value) : "";
    const words = choice && draft ? `${choice.label} ${OPERATORS[draft.operator]![1]} ${state}` : "";
    return typedName ?? suggestName(words, settings.rules.map((one) => one.name));
  });

  function chooseSeries(selector: string): void {
    const next = choices.find((one) => one.selector === selector);
    Object.assign(draft!, next && next.one.field !== choice?.one.field && conditionFor(next.one), { selector });
  }

  function chooseTargets(names: string[]): void {
    draft!.targets = names.join() === usualTargets.join() ? undefined : names;
  }

  async function submit(event: Event): Promise<void> {
    event.preventDefault();
    isSaving = true;
    await onsave(name.trim(), expression);
    isSaving = false;
  }
</script>

<form onsubmit={submit}>
  <h2 id="setup-title">{rule ? "Change a rule" : "Add a rule"}</h2>
  {#if draft}
    <label>
      Alert me when
      <select class="field" bind:value={() => draft!.selector, chooseSeries}>
        {#if !choice}<option>{draft.selector}</option>{/if}
        {#each choices as { selector, label } (selector)}<option value={selector}>{label}</option>{/each}
      </select>
    </label>
    <div class="line">
      <select class="field" aria-label="Condition" bind:value={draft.operator}>
        {#each Object.entries(OPERATORS) as [operator, [words]] (operator)}<option value={operator}>{words}</option>{/each}
      </select>
      {#if draft.operator !== NO_DATA && states.some(([value]) => value === draft!.value)}
        <select class="field" aria-label="Value" bind:value={draft.value}>
          {#each states as [value, word] (value)}<option {value}>{word}</option>{/each}
        </select>
      {:else if draft.operator !== NO_DATA}
        <input class="field" aria-label="Value" size="7" required bind:value={draft.value} />
        {unit}
      {/if}
      <span class="line">
        for
        <input class="field" aria-label="Duration" size="3" inputmode="numeric" placeholder="0" bind:value={draft.length} />
        <select class="field" aria-label="Unit of the duration" bind:value={draft.lengthUnit}>
          {#each Object.entries(LENGTH_UNITS) as [symbol, word] (symbol)}<option value={symbol}>{word}</option>{/each}
        </select>
      </span>
    </div>
    {#if typeof choice?.one.value === "number" && states.length === 0}
      <small>The latest reading is {withUnit(exact(Number(choice.one.value.toPrecision(7))), unit)}.</small>
    {:else if typeof choice?.one.value === "boolean" || (typeof choice?.one.value === "string" && states.length === 0)}
      <small>The latest reading is “{choice.one.value}”.</small>
    {/if}
    {#if choice && draft.operator !== NO_DATA && behaviourOf(choice.one)?.kind === "counter"}
      <small>This is a counter. A rule checks its total, not its increase per day.</small>
    {/if}
    {#if targetNames.length > 1}
      <div class="line" role="group" aria-label="Notify">
        Notify
        {#each targetNames as target (target)}
          {const chosen = $derived(draft.targets ?? usualTargets)}
          <label class="line">
            <input
              type="checkbox"
              checked={chosen.includes(target)}
              disabled={chosen.join() === target}
              onchange={() => chooseTargets(targetNames.filter((one) => chosen.includes(one) !== (one === target)))}
            />
            {target}
          </label>
        {/each}
      </div>
    {/if}
    <label>
      Further clauses (optional)
      <input class="field" placeholder="clear -17 during mon-fri 08:00-18:00 priority 5" autocapitalize="off" bind:value={draft.rest} />
    </label>
  {:else}
    <label>
      Rule
      <input class="field" placeholder="kitchen:temp{'{device=f1}'} > -15 for 10m" autocapitalize="off" required bind:value={text} />
    </label>
  {/if}
  {#if / (during|except) /.test(expression)}<small>Hours are in the recorder's time zone, {settings.time_zone}.</small>{/if}
  <label>Name of the rule <input class="field" required bind:value={() => name, (typed) => (typedName = typed)} /></label>
  <RulePreview name={name.trim()} expression={isComplete ? expression : ""} bind:isShown={isPreviewed} />
  {#if targetNames.length === 0 && settings.program !== "allowed" && !settings.mqtt_events}
    <p role="alert">Nobody will be notified until ntfy, e-mail or a webhook is added to the configuration file. The alert appears only in the dashboard.</p>
  {/if}
  {#if error}<p role="alert">{error}</p>{/if}
  <div class="actions">
    {#if draft}<button type="button" class="quiet" onclick={() => ([typedName, text, draft] = [name, expression, undefined])}>Edit as text</button>{/if}
    <button type="button" onclick={oncancel}>Cancel</button>
    <button class="framed" disabled={!isPreviewed || isSaving}>Save rule</button>
  </div>
</form>
