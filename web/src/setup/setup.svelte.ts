/* setup.svelte.ts: opens the dialog for rules and device names, which Shell.svelte loads on demand. */
import type { Subject } from "../display.svelte";

export interface Reading extends Subject {
  /** The latest one, where known. */
  value?: number | string | boolean | null;
  isText?: boolean;
}

export interface SetupRequest {
  /** The choices for a new rule. Without any, the dialog lists all rules. */
  series: Reading[];
  /** It can be given a name and a group. */
  device?: { stream: string; key: string } | undefined;
}

let request = $state.raw<SetupRequest>();

export const setup = {
  get request(): SetupRequest | undefined {
    return request;
  },
  open: (next: SetupRequest): void => void (request = next),
  close: (): void => void (request = undefined),
};
