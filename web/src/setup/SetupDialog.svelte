<!-- SetupDialog.svelte: the name and group of a device, and the rules of a device, a chart or the recorder. -->
<script lang="ts">
  import { tick } from "svelte";
  import { connection } from "../connection.svelte";
  import { display } from "../display.svelte";
  import { request as fetchJson } from "../explore/influxql";
  import { compare, nameOf } from "../naming";
  import { write } from "../writer.svelte";
  import { selectorOf, type Settings, type StoredRule } from "./rule_draft";
  import RuleForm from "./RuleForm.svelte";
  import { setup, type SetupRequest } from "./setup.svelte";

  const { request }: { request: SetupRequest } = $props();

  const { series, device } = $derived(request);
  let dialog = $state<HTMLDialogElement>();
  let settings = $state.raw<Settings>();
  /** The open form. A new rule has none to replace. */
  let edited = $state.raw<{ rule?: StoredRule }>();
  let removed = $state.raw<StoredRule>();
  let showsAll = $state(false);
  let notice = $state("");
  let error = $state("");

  const shown = $derived(device && display.of({ ...device, field: "" }));
  const stored = $derived(settings?.devices.find(({ stream, key }) => stream === device?.stream && key === device.key));
  let name = $derived(stored?.name ?? "");
  let group = $derived(stored?.group ?? "");
  const hasUnsavedName = $derived(name.trim() !== (stored?.name ?? "") || group.trim() !== (stored?.group ?? ""));
  const groups = $derived([...new Set(settings?.devices.map((one) => one.group))].filter(Boolean).sort(compare));
  const rules = $derived(settings?.rules.filter((rule) => showsAll || series.length === 0 || isRelated(rule)) ?? []);

  /** The recorder lists the series of a new rule only after a few seconds. */
  function isRelated({ name, expression }: StoredRule): boolean {
    const checks = connection.said?.rules.find((rule) => rule.name === name)?.checks ?? [];
    return series.some(
      (one) =>
        [false, true].some((isForAll) => expression.startsWith(`${selectorOf(one, settings!, isForAll)} `)) ||
        checks.some((check) => check.stream === one.stream && [nameOf(one), `${one.field}{}`, `{${one.key}}`, ""].includes(check.series ?? "")),
    );
  }

  async function load(): Promise<void> {
    try {
      settings = await fetchJson<Settings>("dashboard", {});
    } catch (cause) {
      error = `Cannot load the rules: ${(cause as Error).message}.`;
    }
  }

  /** The control that had the focus is gone afterwards. */
  async function showForm(next: typeof edited): Promise<void> {
    [edited, error] = [next, ""];
    await tick();
    dialog?.querySelector<HTMLElement>(next ? "select, input" : ".actions:last-child button")?.focus();
  }

  async function change(path: string, form: Record<string, string>, done: string): Promise<boolean> {
    [error, notice] = ["", ""];
    try {
      await write(path, new URLSearchParams(form));
    } catch (cause) {
      error = `Nothing was changed: ${(cause as Error).message}.`;
      return false;
    }
    await load();
    [notice, removed] = [done, undefined];
    return true;
  }

  /** Another tab or user may have changed the rule since it was shown. If so, the owner sees that first. */
  async function isOutdated(rule: StoredRule): Promise<boolean> {
    await load();
    const current = settings!.rules.find(({ name, origin }) => name === rule.name && origin === rule.origin);
    if (!current || current.expression === rule.expression) return false;
    error = `Nothing was changed: this rule was meanwhile set to “${current.expression}”. To overrule that, try again.`;
    edited &&= { rule: current };
    return true;
  }

  async function saveRule(name: string, expression: string): Promise<void> {
    if (edited?.rule && (await isOutdated(edited.rule))) return;
    if (await change("rules", { name, expression, replaces: edited?.rule?.name ?? "" }, `The rule “${name}” is in effect.`)) await showForm(undefined);
  }

  async function removeRule(rule: StoredRule): Promise<void> {
    if (await isOutdated(rule)) return;
    if (!(await change("rules/remove", { name: rule.name }, `The rule “${rule.name}” is removed.`))) return;
    removed = rule;
    await showForm(undefined);
  }

  async function saveName(event: Event): Promise<void> {
    event.preventDefault();
    const [before, typed] = [stored, { name: name.trim(), group: group.trim() }];
    // An untouched field keeps what another tab has saved meanwhile.
    await load();
    if (typed.name !== (before?.name ?? "")) name = typed.name;
    if (typed.group !== (before?.group ?? "")) group = typed.group;
    const form = { stream: device!.stream, key: device!.key, name: name.trim(), group: group.trim() };
    if (await change("devices", form, "The name and group are saved.")) display.expire();
  }

  /** A typed name is saved first, because the rule's name is made from it. */
  async function addRule(event: Event): Promise<void> {
    if (hasUnsavedName) await saveName(event);
    if (!hasUnsavedName) await showForm({});
  }

  $effect(() => dialog?.showModal());
  void load();
</script>

<dialog class="status-page setup" bind:this={dialog} aria-labelledby="setup-title" onclose={setup.close}>
  {#if edited && settings}
    <RuleForm {settings} {series} rule={edited.rule} {error} onsave={saveRule} oncancel={() => showForm(undefined)} />
  {:else}
    <form onsubmit={saveName}>
      <h2 id="setup-title">{shown ? `Set up ${shown.device}` : "Rules"}</h2>
      {#if settings?.problem}<p role="alert">{settings.problem}</p>{/if}
      {#if shown}
        <div class="line names">
          <label>Name <input class="field" placeholder={stored?.name ? "" : shown.device} disabled={!settings} bind:value={name} /></label>
          <label>Group <input class="field" placeholder={(!stored?.group && shown.group) || "such as a room"} list="setup-groups" disabled={!settings} bind:value={group} /></label>
          <button class="framed" disabled={!settings}>Save name</button>
          <datalist id="setup-groups">{#each groups as one (one)}<option value={one}></option>{/each}</datalist>
        </div>
        <h3>Rules</h3>
      {/if}
      {#each rules as rule (rule.origin + rule.name)}
        <div class="line rule">
          <p>
            <b>{rule.name}</b>
            <small><code>{rule.expression}</code></small>
            {#if rule.problem}<span role="alert">Check this rule, because {rule.problem}.</span>{/if}
          </p>
          {#if rule.origin === "configuration"}
            <small>From the configuration file</small>
          {:else}
            <button type="button" class="quiet" aria-label="Change {rule.name}" onclick={() => showForm({ rule })}>Change</button>
            <button type="button" class="quiet" aria-label="Remove {rule.name}" onclick={() => removeRule(rule)}>Remove</button>
          {/if}
        </div>
      {:else}
        {#if settings}<p>{series.length > 0 ? "No rule checks these readings." : "There are no rules. Add one from a device in Overview, or from a chart."}</p>{/if}
      {/each}
      <p class="line" role="status">
        {hasUnsavedName ? "The name and group are not saved yet." : notice}
        {#if removed}<button type="button" class="framed" onclick={() => saveRule(removed!.name, removed!.expression)}>Undo</button>{/if}
      </p>
      {#if error}<p role="alert">{error}</p>{/if}
      <div class="actions">
        {#if settings && rules.length < settings.rules.length}<button type="button" class="quiet" onclick={() => (showsAll = true)}>Show all rules</button>{/if}
        <button type="button" onclick={() => dialog?.close()}>Close</button>
        <button type="button" class="framed" disabled={!settings} onclick={addRule}>Add rule</button>
      </div>
    </form>
  {/if}
</dialog>

<style>
  /* A centred dialog would move its fields whenever the preview changes. */
  .setup {
    margin-top: min(8vh, 4vw);
    max-height: 90dvh;
  }
  .setup :global {
    label {
      display: grid;
      gap: 4px;
    }
    .line {
      display: flex;
      flex-wrap: wrap;
      align-items: center;
      gap: 8px;
    }
    label > .field {
      width: 100%;
    }
    select {
      appearance: auto;
    }
    small {
      display: block;
      font-size: 12px;
      color: var(--ink2);
    }
  }
  .names label,
  .rule p {
    flex: 1 1 140px;
  }
  .names button {
    align-self: end;
  }
</style>
