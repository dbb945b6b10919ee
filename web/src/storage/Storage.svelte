<!-- Storage.svelte: disk use, compression, the time until the disk is full, and the last backup. -->
<script lang="ts">
  import { connection } from "../connection.svelte";
  import { Polled } from "../health/polled.svelte";
  import { ago, decimal } from "../words";
  import { timestamp } from "../zone.svelte";
  import { byteSize, diskWarning, loadFigures, timeLeft, type Figures } from "./figures";

  type Text = [value: string, note: string];
  const figures = new Polled<Figures>();
  const isLive = $derived(connection.state === "live");
  const warning = $derived(figures.value && diskWarning(figures.value));
  $effect(() => (isLive ? figures.start(loadFigures, 15000) : undefined));

  function use({ used_bytes, free_bytes, disk_bytes }: Figures): Text {
    return [byteSize(used_bytes), free_bytes === null ? "free space unknown" : `${byteSize(free_bytes)} of ${byteSize(disk_bytes!)} free`];
  }

  function ratio({ compression_ratio, raw_bytes, compressed_bytes }: Figures): Text {
    if (compression_ratio === null) return ["Unknown", "no rows are compressed yet"];
    return [`${decimal(compression_ratio, 1)}×`, `${byteSize(raw_bytes)} of 8-byte values in ${byteSize(compressed_bytes)}`];
  }

  function full({ outlook, full_in_s, daily_bytes }: Figures): Text {
    if (outlook === "limited") return ["Not expected", "retention deletes old data in time"];
    if (full_in_s === null) return ["Unknown", "requires two full days of live data"];
    if (full_in_s === 0) return ["Now", "no space is left"];
    return [`In ${timeLeft(full_in_s)}`, `at ${byteSize(daily_bytes!)} per day`];
  }

  function backup({ backup: state, backup_ms, time_ms }: Figures): Text {
    if (backup_ms !== null) return [ago((time_ms - backup_ms) / 1000), timestamp(backup_ms)];
    return state === "never" ? ["Never", "create one with qres backup"] : ["Unknown", "the next qres backup records its time"];
  }

  const ITEMS = Object.entries({ "Disk use": use, "Compression ratio": ratio, "Disk full": full, "Last backup": backup });
</script>

<section class="panel" aria-label="Storage">
  <dl>
    {#each ITEMS as [name, describe] (name)}
      {const [value, note] = $derived(figures.value ? describe(figures.value) : [figures.error ? "Unknown" : "…", ""])}
      <div>
        <dt>{name}</dt>
        <dd><strong>{value}</strong> {note}</dd>
      </div>
    {/each}
  </dl>
  {#if warning}<p>{warning}.</p>{/if}
  {#if isLive && figures.error}<p>Cannot measure the storage: {figures.error}</p>{/if}
</section>

<style>
  dl {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(140px, 1fr));
    gap: 12px;
    color: var(--ink2);
    font-size: 12px;
  }
  dd {
    min-height: 42px;
  }
  strong {
    display: block;
    color: var(--ink);
    font-size: 16px;
    line-height: 24px;
    font-weight: 600;
  }
  p {
    margin-top: 8px;
    color: var(--fault);
  }
</style>
