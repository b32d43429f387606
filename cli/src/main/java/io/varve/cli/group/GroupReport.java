// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.PartitionName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Formats consumer groups as text. Stateless. */
final class GroupReport {
    private GroupReport() {}

    static String word(GroupState state) {
        return Table.word(state, "GROUP_STATE_");
    }

    private static String head(GroupDescription group) {
        return "GROUP %s   STATE %s   TYPE %s   EPOCH %d   MEMBERS %d   COORDINATOR %d%n"
                .formatted(
                        group.getGroup(),
                        word(group.getState()),
                        group.getType(),
                        group.getEpoch(),
                        group.getMembersCount(),
                        group.getCoordinator());
    }

    static String configs(List<ConfigValue> configs) {
        Table table = new Table("CONFIG", "VALUE", "SOURCE");
        configs.forEach(config -> table.row(
                config.getName(),
                Table.orDash(Table.printable(config.getValue())),
                Table.word(config.getSource(), "CONFIG_SOURCE_")));
        return table.render();
    }

    /** Formats the members and their assigned partitions. */
    static String members(GroupDescription group) {
        if (group.getMembersCount() == 0) {
            return head(group);
        }
        Table table = new Table("MEMBER", "CLIENT", "HOST", ">EPOCH", ">PARTITIONS", "READS");
        for (GroupMember member : group.getMembersList()) {
            table.row(
                    name(member),
                    Table.orDash(member.getClientId()),
                    Table.orDash(member.getHost()),
                    member.getEpoch(),
                    member.getAssignedCount(),
                    Table.orDash(partitions(member.getAssignedList())));
        }
        return head(group) + table.render();
    }

    /** Prefers the instance id, which is more readable than a generated member id. */
    private static String name(GroupMember member) {
        return member.getInstanceId().isEmpty() ? member.getMemberId() : member.getInstanceId();
    }

    /** Formats partitions as in {@code orders:0-2,5 payments:1}. */
    static String partitions(List<PartitionName> partitions) {
        Map<String, List<Integer>> byTopic = partitions.stream()
                .collect(Collectors.groupingBy(
                        PartitionName::getTopic,
                        TreeMap::new,
                        Collectors.mapping(PartitionName::getPartition, Collectors.toList())));
        return byTopic.entrySet().stream()
                .map(topic -> topic.getKey() + ":" + ranges(topic.getValue()))
                .collect(Collectors.joining(" "));
    }

    private static String ranges(List<Integer> numbers) {
        StringBuilder text = new StringBuilder();
        List<Integer> sorted = numbers.stream().sorted().toList();
        for (int i = 0; i < sorted.size(); i++) {
            int first = i;
            while (i + 1 < sorted.size() && sorted.get(i + 1) == sorted.get(i) + 1) {
                i++;
            }
            text.append(text.isEmpty() ? "" : ",").append(sorted.get(first));
            if (i > first) {
                text.append('-').append(sorted.get(i));
            }
        }
        return text.toString();
    }

    /** Formats the committed offset and the lag of each partition. */
    static String lag(GroupDescription group) {
        Map<String, GroupMember> members = new HashMap<>();
        group.getMembersList().forEach(member -> members.put(member.getMemberId(), member));
        Table table = new Table("TOPIC", ">PARTITION", ">COMMITTED", ">END", ">LAG", ">LAG-TIME", "MEMBER", "HOST");
        long total = 0;
        for (GroupOffset at : group.getOffsetsList()) {
            GroupMember member = members.get(at.getMemberId());
            table.row(
                    at.getTopic(),
                    at.getPartition(),
                    Table.orDash(at.getCommitted()),
                    Table.orDash(at.getEndOffset()),
                    Table.orDash(at.getLag()),
                    at.getLagMs() < 0 ? "-" : Units.span(at.getLagMs()),
                    member == null ? "-" : name(member),
                    member == null ? "-" : Table.orDash(member.getHost()));
            total += Math.max(0, at.getLag());
        }
        return head(group)
                + (group.getOffsetsCount() == 0
                        ? "the group has no committed offsets yet\n"
                        : table.render() + "TOTAL LAG " + Units.grouped(total) + "\n");
    }
}
