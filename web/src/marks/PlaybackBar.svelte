<!-- PlaybackBar.svelte: play, pause, back, step, speed and loop; and their keys. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import type { Playback } from "../playback.svelte";

  interface Props {
    playback: Playback;
    children?: Snippet;
  }
  let { playback, children }: Props = $props();

  const moves: Record<string, (playback: Playback, far: boolean) => void> = {
    " ": (at) => at.toggle(),
    ArrowLeft: (at, far) => at.step(far ? -6 : -1),
    ArrowRight: (at, far) => at.step(far ? 6 : 1),
    Home: (at) => at.seek(0),
    End: (at) => at.seek(at.count - 1),
  };

  function press(event: KeyboardEvent): void {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const on = event.target as Element;
    if (on.matches("input, select")) return; // they have these keys themselves
    if (event.key === " " && on.matches("button, a")) return;
    const move = moves[event.key];
    if (!move) return;
    event.preventDefault();
    move(playback, event.shiftKey);
  }
</script>

<svelte:window onkeydown={press} />

<div class="bar">
  <button class="framed" onclick={() => playback.toggle()}>
    {playback.playing ? "Pause" : "Play"}
  </button>
  <button class="quiet" onclick={() => playback.step(-1)}>Back</button>
  <button class="quiet" onclick={() => playback.step(1)}>Step</button>
  <select aria-label="Speed" bind:value={playback.speed}>
    {#each playback.speeds as { readings, name } (name)}
      <option value={readings}>{name}</option>
    {/each}
  </select>
  <button
    class="quiet"
    aria-pressed={playback.loop}
    onclick={() => (playback.loop = !playback.loop)}>Loop</button
  >
  <div class="legend">{@render children?.()}</div>
</div>

<style>
  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 6px;
  }
  .framed {
    min-width: 64px;
  }
  .legend {
    margin-left: auto;
    color: var(--ink2);
  }
  @media (max-width: 700px) {
    .bar {
      column-gap: 0;
      position: sticky;
      z-index: 2;
      bottom: -16px;
      padding: 8px 0;
      background: var(--bg);
    }
  }
</style>
