/* failures.mjs: keeps the report of a failed case to one screen. Runs in Node 18. */
import assert from "node:assert/strict";

const LINE_COUNT_MAX = 30;
const LINE_LENGTH_MAX = 200;
const FRAME_COUNT_MAX = 4;
const EXCERPT_SIZE = 40;

/** Formats the first lines of a text as TAP comments. */
export function comment(text) {
  const lines = text.trimEnd().split("\n");
  const shown = lines.slice(0, LINE_COUNT_MAX).map((line) => line.slice(0, LINE_LENGTH_MAX));
  if (lines.length > shown.length) shown.push(`(${lines.length - shown.length} more lines)`);
  return shown.map((line) => `# ${line}`).join("\n");
}

/** The message of an error and its innermost frames in the tests, as TAP comments. */
export function describeError(error) {
  const frames = String(error?.stack)
    .split("\n")
    .filter((line) => /^\s+at .*\/tests\//.test(line));
  return [String(error), ...frames.slice(0, FRAME_COUNT_MAX)].map(comment).join("\n");
}

/** Compares buffers or strings. Unlike assert.deepEqual, it computes no diff of all bytes. */
export function assertSameBytes(actual, expected) {
  const [found, wanted] = [actual, expected].map((data) => Buffer.from(data));
  if (found.equals(wanted)) return;
  let offset = 0;
  while (found[offset] === wanted[offset]) offset++;
  const start = Math.max(offset - EXCERPT_SIZE, 0);
  const excerpt = (data) =>
    `${data.length} bytes, ${JSON.stringify(data.toString("latin1", start, offset + EXCERPT_SIZE))}`;
  assert.fail(
    `first difference at byte ${offset}\n` +
      `actual:   ${excerpt(found)}\nexpected: ${excerpt(wanted)}`,
  );
}
