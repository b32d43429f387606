// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What groups come back to once nothing disturbs them (L7): the programs that live are the members, each partition of their topics has one of them, who knows
 * of it, and the group has read to its end.
 */
final class SettledGroups {
    private final Evidence evidence;
    private final PositionsStay positions;

    SettledGroups(Evidence evidence, PositionsStay positions) {
        this.evidence = evidence;
        this.positions = positions;
    }

    List<Violation> missing() {
        List<Violation> missing = new ArrayList<>();
        evidence.groups.programs().forEach((group, programs) -> look(group, programs, missing));
        return missing;
    }

    private void look(String group, Map<String, GroupTruth.Program> programs, List<Violation> missing) {
        Map<String, GroupRecord.Member> members = evidence.groups.members(group);
        if (!members.keySet().equals(programs.keySet())) {
            say(null, group, "its members are " + members.keySet() + ", alive are " + programs.keySet(), missing);
            return;
        }
        Map<LogId, String> owners = new TreeMap<>();
        Set<String> topics = new TreeSet<>();
        programs.forEach((name, program) -> {
            Set<LogId> owned = new TreeSet<>();
            GroupRecord.Member member = members.get(name);
            if (member != null) {
                member.assigned().forEach(part -> owned.add(GroupTruth.id(part)));
            }
            if (!owned.equals(program.reads)) {
                say(null, group, name + " owns " + owned + " and reads " + program.reads, missing);
            }
            topics.addAll(program.topics);
            owned.forEach(id -> owners.put(id, name));
        });
        MetadataImage image = evidence.cluster.committed();
        for (String name : topics) {
            TopicImage topic = image.topic(name).orElse(null);
            if (topic != null) {
                look(group, topic, owners, missing);
            }
        }
    }

    private void look(String group, TopicImage topic, Map<LogId, String> owners, List<Violation> missing) {
        for (PartitionImage p : topic.partitions()) {
            LogId id = new LogId(topic.id(), p.partition());
            String owner = owners.get(id);
            long end = evidence.partition(id).committed.endOffset();
            long position = positions.last(group, topic.name(), id);
            if (owner == null) {
                say(id, group, "nobody reads it; owned are " + owners.keySet(), missing);
            } else if (position < end && startOf(id, p.leader()) < end) { // else retention was faster
                say(id, group, owner + " has read to " + position + ", it ends at " + end, missing);
            }
        }
    }

    private long startOf(LogId id, int leader) {
        ReplicaView view = evidence.sound(evidence.partition(id).replica(leader));
        return view == null ? 0 : view.logStartOffset();
    }

    private static void say(@Nullable LogId id, String group, String what, List<Violation> missing) {
        missing.add(new Violation("L7", id, "group " + group + ": " + what));
    }
}
