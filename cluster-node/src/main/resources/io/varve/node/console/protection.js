// SPDX-License-Identifier: Apache-2.0
// The page that shows what a disaster would lose now.
import { unlessDenied } from "./api.js";
import { count, duration } from "./format.js";
import { denied, facts, section, state, why } from "./parts.js";
import { h } from "./preact.js";

function copySection(copy) {
  const figures = facts({
    "Restore point age": copy.restorePointAgeMs === undefined ? "none known" : duration(copy.restorePointAgeMs),
    ...(copy.consistentPointAgeMs !== undefined && { "Consistent point age": duration(copy.consistentPointAgeMs) }),
    ...(copy.lag !== undefined && { Lag: count(copy.lag) }),
  });
  return section(`The ${copy.name}`, figures, why(copy));
}

export async function protectionPage() {
  const { error, complete, summary, copies } = await unlessDenied("DescribeProtection");
  if (error) return denied("the cluster's protection", error);
  const verdict = complete ? state("good", "Protected.") : state("warn", "Not fully protected.");
  return [h("p", null, verdict, " ", summary), copies.map(copySection)];
}
