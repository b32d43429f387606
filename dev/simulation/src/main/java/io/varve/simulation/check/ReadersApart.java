// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.storage.LogId;

/** A member is not told to read a partition that another one still reads, unless that one is no member any more. */
final class ReadersApart extends Invariant {
    ReadersApart(Evidence evidence) {
        super("I28", evidence);
    }

    @Override
    void taken(String group, String member, LogId partition) {
        boolean isExempt = evidence.groups.programs(group).values().stream()
                .anyMatch(program -> program.isAhead && program.reads.contains(partition));
        evidence.count("group assignments " + (isExempt ? "exempted" : "checked"), 1);
        evidence.groups.programs(group).forEach((other, program) -> {
            if (!other.equals(member)
                    && !program.isAhead
                    && program.reads.contains(partition)
                    && evidence.groups.members(group).containsKey(other)) {
                fail(
                        partition,
                        "group " + group + ": " + member + " is told to read it, " + other
                                + " reads it and is in the group: "
                                + evidence.groups.members(group).get(other));
            }
        });
    }
}
