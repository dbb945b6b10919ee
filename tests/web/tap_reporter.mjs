/*
 * tap_reporter.mjs: a reporter for node:test. Node's own TAP reporter prints both
 * values of a failed assertion in full, however large they are.
 */
import { comment, describeError } from "./failures.mjs";

export default async function* report(events) {
  let count = 0;
  for await (const { type, data } of events) {
    if (type === "test:pass") {
      yield `ok ${++count} - ${data.name}${data.skip ? " # SKIP" : ""}\n`;
    } else if (type === "test:fail") {
      const { error } = data.details;
      yield `not ok ${++count} - ${data.name}\n${describeError(error.cause ?? error)}\n`;
    } else if (type === "test:diagnostic") {
      yield `${comment(data.message)}\n`;
    }
  }
  yield `1..${count}\n`;
}
