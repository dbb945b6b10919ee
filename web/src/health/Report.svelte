<!-- Report.svelte: alerts first, then sensors, sources, connections and past alerts. -->
<script lang="ts">
  import { address } from "../address.svelte";
  import { connection, fetchJson } from "../connection.svelte";
  import { request } from "../explore/influxql";
  import Answer from "../marks/Answer.svelte";
  import { responding } from "../members";
  import { markAlarms, type Alerts, type Changes, type Said, type SensorCheck } from "../recorder";
  import { setup } from "../setup/setup.svelte";
  import Storage from "../storage/Storage.svelte";
  import { count, megabytes, percent, some } from "../words";
  import { access } from "../writer.svelte";
  import { timestamp } from "../zone.svelte";
  import { activeAlerts, activeProblems, affected, alertCount, fromAlert, fromIncident, groupedOutages, groupProblems, handledCounts } from "./alerts";
  import { storedSensors, storedStreams, type StoredSensor, type StoredStream } from "./archive";
  import ExportAlerts from "./ExportAlerts.svelte";
  import Notifications from "./Notifications.svelte";
  import PlanSilence from "./PlanSilence.svelte";
  import { Polled } from "./polled.svelte";
  import Table from "./Table.svelte";
  import { alertRow, changeRows, connectionRows, deviceRows, heartbeatRows, neighbourRows, plannedSilenceRows, ruleRows, sensorRows, silenceRows, sourceRows, writerRows } from "./tables";

  let { said }: { said: Said } = $props();

  /** The checks run once an hour. */
  const CHECKS_PERIOD_MS = 30000;
  /** The record can have 256 KiB. */
  const CHANGES_PERIOD_MS = 30000;
  const streams = new Polled<Map<string, StoredStream>>();
  const sensors = new Polled<StoredSensor[]>();
  const checks = new Polled<{ sensors?: SensorCheck[] }>();
  const history = new Polled<Alerts>();
  const changes = new Polled<Changes>();
  let filter = $state("");
  let showsFindings = $state(false);
  let isPlanning = $state(false);

  const { node, process } = $derived(said.status);
  const isLive = $derived(connection.state === "live");
  const problems = $derived(activeProblems(said));
  const alerts = $derived(activeAlerts(said));
  /** Changes with each mark or rule, which then also has a new entry in the record. */
  const version = $derived([...handledCounts(alerts), said.plannedSilences.length, ...said.rules.map(({ name, expression }) => name + expression)].join());
  const sources = $derived(sourceRows(said, streams.value, [...alerts, ...groupedOutages(said)]));
  const stream = $derived(address.get("stream") ?? sources[0]?.stream);
  const readings = $derived([...(streams.value?.values() ?? [])].reduce((sum, one) => sum + one.readings, 0));
  const sensorTable = $derived(stream === undefined ? [] : sensorRows(stream, sensors.value ?? [], problems, checks.value?.sensors));
  const hasSensors = $derived(Boolean(sensors.value?.length));
  const uncheckedCount = $derived(sensorTable.filter(({ states }) => states.includes("unchecked")).length);
  const origin = $derived(node || said.status.neighbourhood ? "Stream or swarm" : "Stream");
  const past = $derived(
    groupProblems(markAlarms(history.value ?? { alerts: [] }).map(fromAlert), showsFindings ? undefined : history.value?.incidents)
      .filter(({ end }) => end !== undefined)
      .sort((a, b) => b.end! - a.end!)
      .map(alertRow),
  );
  /** The alert that a notification links to. The status is newer than the history, but lacks past alerts. */
  const linkedId = $derived(address.get("alert"));
  const linked = $derived(
    [said, history.value]
      .flatMap((list) => [
        ...(list?.alerts.filter(({ id }) => id === linkedId).map(fromAlert) ?? []),
        ...(list?.incidents?.filter(({ id }) => id === linkedId).map(fromIncident) ?? []),
      ])
      .slice(0, 1),
  );

  $effect(() => (isLive ? streams.start(storedStreams) : undefined));
  $effect(() => (isLive ? history.start((signal) => fetchJson("api/v1/alerts", ["alerts"], { signal })) : undefined));
  $effect(() => {
    void version;
    return isLive && access.readsAll ? changes.start((signal) => fetchJson("api/v1/changes", ["changes"], { signal }), CHANGES_PERIOD_MS) : undefined;
  });
  $effect(() => {
    const name = stream;
    sensors.value = undefined;
    return isLive && name !== undefined ? sensors.start((signal) => storedSensors(name, signal)) : undefined;
  });
  $effect(() => {
    const path = `streams/${encodeURIComponent(stream ?? "")}/checks`;
    checks.value = undefined;
    return isLive && hasSensors ? checks.start((signal) => request(path, { signal }), CHECKS_PERIOD_MS) : undefined;
  });

  function explain({ value, error }: Polled<unknown>, none: string): string {
    return value ? none : error || !isLive ? "Not available." : "Loading…";
  }
</script>

{#if linkedId !== null}
  <Table
    title="Alert from the notification"
    headers={linked[0]?.end === undefined ? ["Subject", "Reason", "Since"] : ["Subject", "Reason", "Start", "Duration"]}
    rows={linked.map(alertRow)}
    empty={explain(history, "This alert is no longer stored.")}
    filter=""
  >
    {#if linked[0]?.end !== undefined}<span>Ended {timestamp(linked[0].end)}</span>{/if}
  </Table>
{/if}
<div class="summary">
  <Answer
    question="Alerts"
    answer={alertCount(alerts)}
    reason={alerts.length > 0 ? [`on ${affected(alerts)}`, ...handledCounts(alerts)].join("; ") : ""}
  />
  <Answer
    question="Archive"
    answer={some(sources.length, "stream")}
    reason={streams.value ? `${some(readings, "reading")} stored` : ""}
  />
  {#if node && said.members}
    <Answer question="Swarm {node.swarm}" answer={responding(said.members)} reason="responding" />
  {/if}
  {#if process}
    <Answer question="This recorder" answer="{percent(process.load)} CPU" reason="{megabytes(process.resident_bytes)} of memory" />
  {/if}
</div>
{#if isLive && (streams.error || sensors.error)}
  <p class="panel" role="alert">Cannot query the archive: {streams.error || sensors.error}</p>
{/if}
<div class="controls">
  <input class="field" type="search" placeholder="Filter by name or status" aria-label="Filter all tables" bind:value={filter} />
  <label><input type="checkbox" bind:checked={showsFindings} /> List every reason</label>
  {#if access.mayConfigure}
    <button class="framed" aria-haspopup="dialog" onclick={() => setup.open({ series: [] })}>Edit rules</button>
  {/if}
  {#if access.mayPlanSilences}
    <button class="framed" aria-haspopup="dialog" onclick={() => (isPlanning = true)}>Plan a silence</button>
  {/if}
</div>
{#if isPlanning}<PlanSilence streams={sources.map((one) => one.stream)} onclose={() => (isPlanning = false)} />{/if}
<Table
  title="Active alerts"
  headers={["Subject", "Reason", "Since"]}
  rows={(showsFindings ? problems : alerts).map(alertRow)}
  pageSize={50}
  {filter}
/>
{#if said.status.notifications}<Notifications notifications={said.status.notifications} {filter} />{/if}
<Table title="Heartbeat" headers={["Service", "Last delivery", "Interval", "Problem"]} rows={heartbeatRows(said)} {filter} />
<Table title="Planned silences" headers={["Subject", "Comment", "Start", "End", "Planned by"]} rows={plannedSilenceRows(said)} {filter} />
<Table title="Silences" headers={["Subject", origin, "Silenced alerts", "Until", "Silenced by"]} rows={silenceRows(said)} {filter} />
<Table title="Rules" headers={["Rule", "Condition", "Series"]} rows={ruleRows(said)} {filter} />
{#if access.readsAll}<Storage />{/if}
{#if stream !== undefined}
  <Table
    title="Sensors"
    headers={["Sensor", "Last value", "Last seen", "Readings", "Drift check"]}
    rows={sensorTable}
    empty={explain(sensors, "This stream has no stored readings.")}
    {filter}
  >
    <select class="field" aria-label="Stream" value={stream} onchange={(event) => address.note("stream", event.currentTarget.value)}>
      {#each sources as one (one.stream)}<option value={one.stream}>{one.name}</option>{/each}
    </select>
    {#if uncheckedCount > 0}<span>{count(uncheckedCount)} unchecked for offset and drift</span>{/if}
  </Table>
{/if}
<Table title="Neighbouring sensors" headers={["Sensor", "Last value", "Estimate"]} rows={neighbourRows(said)} {filter} />
<Table
  title="Sources"
  headers={["Stream", "Input", "Last contact", "Stored", "Losses", "Backlog"]}
  rows={sources}
  empty="This recorder has no streams."
  {filter}
/>
<Table title="Writers" headers={["Token", "Last contact", "Address", "Series"]} rows={writerRows(said)} {filter} />
<Table
  title="Uplink devices"
  headers={["Device", "Stream", "Last contact", "Received", "Losses", "Backlog"]}
  rows={deviceRows(said, problems)}
  {filter}
/>
<Table
  title="Forwarding and brokers"
  headers={["Peer", "Role", "Last contact", "Transferred", "Losses", "Backlog"]}
  rows={connectionRows(said)}
  {filter}
/>
<section class="panel controls" aria-label="Export alerts"><ExportAlerts /></section>
<Table
  title="Past alerts"
  headers={["Subject", "Reason", "Start", "Duration"]}
  rows={past}
  empty={explain(history, "No alerts have ended yet.")}
  {filter}
>
  {#if !showsFindings && history.value?.complete_from_ms}<span>Complete from {timestamp(history.value.complete_from_ms)}</span>{/if}
</Table>
{#if changes.value}
  <Table title="Changes" headers={["Token", "Time", "Change"]} rows={changeRows(changes.value)} empty={changes.value.problem ?? ""} {filter} />
{/if}

<style>
  .controls,
  label {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px;
  }
  input[type="checkbox"] {
    appearance: auto;
  }
  input[type="search"] {
    flex: 1 1 240px;
    max-width: 360px;
  }
  select {
    max-width: 60%;
    appearance: auto;
  }
</style>
