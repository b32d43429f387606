// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** No partition belongs to two members of a group at one time, as the committed records have it; one that a member is to give up is still its own. */
final class OneOwner extends Invariant {
    OneOwner(Evidence evidence) {
        super("I27", evidence);
    }

    @Override
    void grouped(PartitionTruth partition, List<GroupRecord> records) {
        Set<String> changed = new TreeSet<>();
        records.forEach(record -> {
            if (record instanceof GroupRecord.Member) {
                changed.add(record.group());
            }
        });
        changed.forEach(group -> check(partition, group));
    }

    private void check(PartitionTruth partition, String group) {
        Map<GroupRecord.Part, GroupRecord.Member> owners = new HashMap<>();
        for (GroupRecord.Member member : evidence.groups.members(group).values()) {
            for (Set<GroupRecord.Part> parts : List.of(member.assigned(), member.leaving())) {
                for (GroupRecord.Part part : parts) {
                    GroupRecord.Member other = owners.putIfAbsent(part, member);
                    if (other != null) {
                        fail(
                                partition.id,
                                "group " + group + ": " + GroupTruth.id(part) + " belongs to " + other + " and to "
                                        + member);
                    }
                }
            }
        }
    }
}
