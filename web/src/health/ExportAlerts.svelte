<!-- ExportAlerts.svelte: saves the alerts of whole days in the page's time zone. -->
<script lang="ts">
  import { fromWall } from "../calendar";
  import { fetchJson } from "../connection.svelte";
  import { DAY } from "../explore/time";
  import type { AlertHistory, Alerts } from "../recorder";
  import { saveSpreadsheet } from "../spreadsheet";
  import { some } from "../words";
  import { timestamp, zone } from "../zone.svelte";
  import { tabulateAlerts, withHistory } from "./alert_export";

  const dayOf = (ms: number): string => timestamp(ms).slice(0, 10);
  let first = $state(dayOf(Date.now() - 30 * DAY));
  let last = $state(dayOf(Date.now()));
  let outcome = $state("");

  async function save(): Promise<string> {
    const walls = [Date.parse(first), Date.parse(last) + DAY] as const;
    if (!(walls[0] < walls[1])) throw new Error("choose a first day, and a last day that is not before it");
    const period = { from: fromWall(walls[0], zone.name), to: fromWall(walls[1], zone.name) };
    const name = `alerts_${first}_${last}.csv`;
    const signal = AbortSignal.timeout(120000);
    // An incident outside the period can cover a finding within it.
    const range = `from=${period.from - 30 * DAY}&to=${period.to + 30 * DAY}`;
    const history = await fetchJson<AlertHistory>(`api/v1/alerts/history?${range}`, ["rows"], { signal });
    const recent = await fetchJson<Alerts>("api/v1/alerts", ["alerts"], { signal });
    const { rows, count, warnings } = await tabulateAlerts(withHistory(recent, history), period);
    saveSpreadsheet(name, rows);
    return [`Exported ${some(count, "alert")}.`, ...warnings].join(" ");
  }

  async function onclick(): Promise<void> {
    outcome = "Exporting…";
    outcome = await save().catch((error: Error) => `Not exported: ${error.message}`);
  }
</script>

<h2>Export alerts</h2>
<label>First day <input class="field" type="date" bind:value={first} /></label>
<label>Last day <input class="field" type="date" bind:value={last} /></label>
<button class="framed" {onclick}>Export CSV</button>
<span aria-live="polite">{outcome}</span>
