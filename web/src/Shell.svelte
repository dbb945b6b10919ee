<!-- Shell.svelte: header, menu and footer round the page that is open. -->
<script lang="ts">
  import { address } from "./address.svelte";
  import { connection } from "./connection.svelte";
  import { frame } from "./frame.svelte";
  import { activeAlerts, alertCount, isHandled } from "./health/alerts";
  import { pages } from "./pages";
  import { setup } from "./setup/setup.svelte";
  import { theme } from "./theme.svelte";
  import TokenDialog from "./TokenDialog.svelte";
  import { access } from "./writer.svelte";
  import ZonePicker from "./ZonePicker.svelte";

  /** Without a page in the address: Overview for a recorder, and Explore for files. */
  let home = $state<string>();
  const offered = $derived(pages.filter((one) => access.readsAll || !one.showsWholeRecorder));
  const named = $derived(offered.find((one) => one.address === address.page));
  const page = $derived(named ?? pages.find((one) => one.address === (home ?? "explore"))!);
  const alerts = $derived(connection.state === "live" ? activeAlerts(connection.said!) : []);
  /** Samples, files and simulations are never "Live". */
  const showsRecorder = $derived(
    frame.isLive || (["overview", "explore", "health", "hive"].includes(page.address) && frame.kind !== "File"),
  );
  const news = $derived(showsRecorder || connection.state === "error" ? connection.news : undefined);
  const identity = $derived(connection.said && access.acting);
  let showsToken = $state(false);
  const other = $derived(theme.current === "dark" ? "light" : "dark");
  /** A phone shows the swarm views only on request. */
  let showsViews = $derived(page.group === "swarm");

  $effect(() => {
    if (named) return;
    connection.greet();
    if (connection.state !== "asking") home ??= connection.said ? "overview" : "explore";
    if (home === "overview") address.replace(home);
  });
</script>

{#snippet words(said: { kind: string; status: string } | undefined)}
  {#if said}<b>{said.kind}</b>{said.status && `, ${said.status}`}{/if}
{/snippet}

{#snippet links(group: string)}
  {#each offered.filter((one) => one.group === group) as one (one.address)}
    <li>
      <a href={address.linkTo(one.address)} aria-current={one === page && (named || home) ? "page" : undefined}>
        {one.name}
        {#if one.address === "health" && alerts.length > 0}
          <b class={["count", { handled: alerts.every(isHandled) }]} title={alertCount(alerts)}>{alerts.length}</b>
        {/if}
        <span>{one.line}</span>
      </a>
    </li>
  {/each}
{/snippet}

<svelte:head><title>{page.name} - QRES</title></svelte:head>

<header>
  <!-- A link would change the address, which is that of the page. -->
  <button
    class="skip"
    onclick={() => document.getElementById("page")?.focus()}
  >
    Skip to content
  </button>
  <p class="name">QRES</p>
  <p class="status">
    <!-- Only news of the connection are read aloud; the time changes often. -->
    <span role="status">{@render words(news)}</span>
    {#if !news}{@render words(frame)}{/if}
  </p>
  {#if identity}
    <button class="quiet token" aria-haspopup="dialog" title="Use another token" onclick={() => (showsToken = true)}>
      <span class="unseen">Token</span>
      <b>{identity.name}</b> ({identity.role})
    </button>
  {/if}
  <ZonePicker />
  <button class="quiet" onclick={() => theme.choose(other)}>
    {other === "light" ? "Light" : "Dark"}
  </button>
  <button class="framed" onclick={() => connection.toggle()}>
    {connection.action}
  </button>
</header>
<nav aria-label="Pages">
  <ul>{@render links("site")}</ul>
  <p id="views">Swarm views</p>
  <button class="quiet" aria-expanded={showsViews} onclick={() => (showsViews = !showsViews)}>Swarm views</button>
  <ul aria-labelledby="views" class={{ folded: !showsViews }}>{@render links("swarm")}</ul>
</nav>
<main id="page" tabindex="-1">
  {#if named || home}
    <h1 class="unseen">{page.name}</h1>
    {#await page.load() then { default: Page }}
      <!-- After an exception, a page would keep its old values under "Live". -->
      <svelte:boundary onerror={(error) => console.error(error)}>
        <Page />
        {#snippet failed(error, reset)}
          <p class="panel" role="alert">This page has failed: {error} <button class="framed" onclick={reset}>Try again</button></p>
        {/snippet}
      </svelte:boundary>
    {:catch}
      <p>This page could not be loaded. Check that the server is running.</p>
    {/await}
  {/if}
</main>
<footer>
  {#each frame.facts as fact, i (i)}<p>{fact}</p>{/each}
  <p class="note">{frame.note}</p>
  <a href="#evidence">Simulation evidence</a>
</footer>
{#if setup.request}
  {#await import("./setup/SetupDialog.svelte") then { default: SetupDialog }}<SetupDialog request={setup.request} />{/await}
{/if}
{#if identity && showsToken}<TokenDialog {identity} onclose={() => (showsToken = false)} />{/if}

<style>
  :global(body) {
    display: grid;
    grid-template:
      "header header" var(--header)
      "nav main" minmax(0, 1fr)
      "footer footer" auto / var(--sidebar) minmax(0, 1fr);
    height: 100dvh;
    overflow: hidden;
  }
  header {
    grid-area: header;
    display: flex;
    align-items: center;
    gap: 8px;
    padding: 0 var(--pad);
    border-bottom: 1px solid var(--line);
  }
  .name {
    width: calc(var(--sidebar) - var(--pad) - 8px);
    font-size: 15px;
    font-weight: 600;
  }
  .status {
    flex: 1;
    min-width: 0;
    overflow-wrap: anywhere;
    color: var(--ink2);
  }
  .status b {
    font-weight: 400;
    color: var(--ink);
  }
  .token {
    position: relative;
    display: flex;
    align-items: center;
    gap: 4px;
  }
  .token b {
    max-width: 16ch;
    overflow: hidden;
    text-overflow: ellipsis;
    font-weight: inherit;
  }
  nav {
    grid-area: nav;
    padding-top: 16px;
    border-right: 1px solid var(--line);
    overflow: auto;
  }
  nav a {
    display: block;
    padding: 8px 0 8px calc(var(--pad) - 2px);
    border-left: 2px solid transparent;
    color: var(--ink2);
    font-size: 14px;
    font-weight: 500;
    text-decoration: none;
  }
  nav p {
    margin: 12px 0 4px;
    padding: 16px 0 0 var(--pad);
    border-top: 1px solid var(--line);
    font-size: 12px;
    font-weight: 600;
    color: var(--ink3);
  }
  nav button {
    display: none;
  }
  .count {
    padding: 1px 6px;
    border-radius: 12px;
    font-size: 11px;
    color: var(--bg);
    background: var(--fault);
  }
  .handled {
    background: var(--prestorm);
  }
  nav a:hover,
  nav a[aria-current] {
    color: var(--ink);
  }
  nav a[aria-current] {
    border-color: var(--ink);
  }
  nav a:focus-visible {
    outline-offset: -2px;
  }
  @media (forced-colors: active) {
    /* Borders that are not seen would be. */
    nav a:not([aria-current]) {
      border-color: Canvas;
    }
  }
  nav span {
    display: block;
    font-size: 12px;
    line-height: 16px;
    font-weight: 400;
    color: var(--ink3);
  }
  main {
    grid-area: main;
    min-width: 0;
    position: relative;
    padding: 16px var(--pad);
    overflow: hidden auto;
  }
  main:focus {
    outline: none;
  }
  footer {
    grid-area: footer;
    display: flex;
    align-items: center;
    flex-wrap: wrap;
    gap: 0 24px;
    min-height: var(--footer);
    padding: 2px var(--pad);
    border-top: 1px solid var(--line);
    font-size: 12px;
    color: var(--ink3);
    overflow-wrap: anywhere;
  }
  .note {
    margin-left: auto;
  }
  footer a:not(:hover) {
    text-decoration: none;
  }
  .skip {
    position: absolute;
    z-index: 2;
    top: -60px;
    left: 8px;
    background: var(--raised);
  }
  .skip:focus {
    top: 6px;
  }
  @media (max-width: 1199px) {
    nav {
      padding-top: 8px;
    }
    nav a {
      padding-block: 7px;
      font-size: 13px;
    }
    nav span {
      display: none;
    }
  }
  @media (max-width: 700px) {
    :global(body) {
      grid-template:
        "header" minmax(var(--header), auto)
        "nav" auto
        "main" minmax(0, 1fr)
        "footer" auto / minmax(0, 1fr);
    }
    header {
      flex-wrap: wrap;
      gap: 0 4px;
      padding-block: 6px;
    }
    .status {
      order: 1;
      flex-basis: 45%;
    }
    .token {
      order: 2;
    }
    .token b {
      max-width: 10ch;
    }
    .name {
      width: auto;
      margin-right: auto;
    }
    nav {
      padding: 0 calc(var(--pad) - 8px);
      border-right: 0;
      border-bottom: 1px solid var(--line);
    }
    nav,
    nav ul {
      display: flex;
      flex-wrap: wrap;
    }
    nav button {
      display: block;
      margin: 1px 0 0 auto;
    }
    button + ul a {
      padding-inline: 6px;
      font-size: 12px;
    }
    nav p,
    nav .folded {
      display: none;
    }
    nav a {
      padding: 6px 8px;
      border-left: 0;
      border-bottom: 2px solid transparent;
      white-space: nowrap;
    }
    footer {
      gap: 0 12px;
    }
    .note {
      display: none;
    }
    footer a {
      margin-left: auto;
    }
  }
</style>
