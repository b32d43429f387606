// SPDX-License-Identifier: Apache-2.0
// The action that redrives a queue's dead letters.
import { call, only } from "./api.js";
import { change, columns, hinted, warning } from "./dialog.js";
import { count, counted, parseTime, time } from "./format.js";
import { field } from "./parts.js";
import { h } from "./preact.js";
import { Reader } from "./reader.js";

const letters = (number) => counted(number, "dead letter");

/** The current ends of the dead-letter topic. The preview and the redrive both stop there. */
async function currentPositions(request) {
  const first = await call("Redrive", { ...request, dryRun: true, maxRecords: 1 });
  // The default topic does not exist before the first record has died.
  if (["redriven", "produced", "gone", "skipped", "remaining"].every((name) => !Number(first[name]))) return [];
  const reader = new Reader({ topic: first.deadLetterTopic });
  const ends = await reader.offsets(await reader.partitions(), { end: true });
  return ends.map((end) => ({ partition: end.partition, endOffset: only([end]).offset }));
}

/** One call handles a limited number of dead letters. Closing the dialog stops after the current call. */
async function redriveAll(request, task) {
  const total = { redriven: 0, produced: 0, gone: 0, skipped: 0 };
  let step;
  do {
    const positions = step?.next ?? request.positions;
    try {
      step = await (request.dryRun ? call : change)("Redrive", { ...request, positions });
    } catch (error) {
      if (step && !request.dryRun)
        error.message = `The redrive stopped after ${letters(total.redriven + total.produced)}: ${error.message}`;
      throw error;
    }
    for (const name of Object.keys(total)) total[name] += Number(step[name]);
    task.report(`${letters(total.redriven + total.produced)} so far, and ${count(step.remaining)} left to examine…`);
    if (step.throttleMs > 0) await new Promise((resume) => setTimeout(resume, step.throttleMs));
  } while (step.remaining > 0 && !task.isClosed);
  return { ...step, ...total };
}

export const redrive = ({ queue }) => ({
  title: `Redrive the dead letters of ${queue}`,
  verb: "Redrive",
  fields: () => [
    h("p", null, "The original records are delivered again, to this queue only."),
    columns(
      hinted(
        field("Only those that died since", { name: "since", placeholder: "any time" }),
        "Such as 1h or 2026-01-31 12:00 (UTC). Older ones are kept, but later redrives do not return to them.",
      ),
      hinted(
        field("Topic for copies", { name: "to", placeholder: "the original topic" }),
        "It receives the dead letters whose original records have been deleted.",
      ),
    ),
  ],
  async preview({ since, to }, _data, task) {
    const sinceMs = since.trim() ? Math.max(0, parseTime(since)) : 0;
    if (sinceMs > Date.now()) throw new Error(`"${since}" is in the future, because it is now ${time(Date.now())}.`);
    const request = { queue, sinceMs, toTopic: to.trim() };
    request.positions = await currentPositions(request);
    const { redriven, produced, gone, skipped, deadLetterTopic } = await redriveAll({ ...request, dryRun: true }, task);
    const isBlocked = redriven + produced === 0;
    const content = [
      h("p", null, `${letters(redriven)} from ${deadLetterTopic} will be redriven.`),
      produced > 0 &&
        h(
          "p",
          null,
          `${letters(produced)} will be copied to ${request.toTopic || "the original topic, also for its groups"}.`,
        ),
      gone > 0 &&
        warning(`${letters(gone)} without an original record will be skipped, unless you name a topic for copies.`),
      skipped > 0 &&
        warning(`${letters(skipped)} of other queues${sinceMs ? " or from an earlier time" : ""} will be skipped.`),
    ];
    return { request, content, isBlocked, confirm: isBlocked ? null : queue };
  },
  async run(_typed, { request }, task) {
    const { redriven, produced, gone, remaining } = await redriveAll(request, task);
    const skipped = gone > 0 ? ` Skipped ${letters(gone)} without an original record.` : "";
    const rest = remaining > 0 ? ` The redrive was stopped with ${count(remaining)} left to examine.` : "";
    return { message: `Redrove ${letters(redriven + produced)}.${skipped}${rest}` };
  },
});
