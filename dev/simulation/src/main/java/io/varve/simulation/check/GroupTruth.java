// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** What committed records say of groups, and what the members believe. */
final class GroupTruth {
    private static final int MAX_BYTES = 1 << 20;

    /** A member as it sees itself. */
    static final class Program {
        final List<String> topics;
        final Set<LogId> reads = new TreeSet<>();

        /** Whether it may still act on an assignment whose record was given up. This ends when a new record covers what it reads. */
        boolean isAhead;

        Program(List<String> topics) {
            this.topics = List.copyOf(topics);
        }
    }

    private final Map<Long, List<GroupRecord>> written = new HashMap<>();
    private final Map<String, Map<String, GroupRecord.Member>> members = new TreeMap<>();
    private final Map<String, Map<String, Program>> programs = new TreeMap<>();

    void wrote(long batchId, ByteBuffer batch) {
        List<GroupRecord> records = new ArrayList<>();
        boolean isPlain = !BatchHeader.isTransactional(batch, batch.position()); // I37 covers the others.
        for (BatchReader reader = BatchReader.of(batch, MAX_BYTES); isPlain && reader.hasNext(); ) {
            LogRecord record = reader.next();
            GroupRecord said = GroupRecord.of(Objects.requireNonNull(record.key()), record.value());
            if (said != null) {
                records.add(said);
            }
        }
        written.put(batchId, records);
    }

    /** Whether some coordinator made this batch. */
    boolean wrote(long batchId) {
        return written.containsKey(batchId);
    }

    /** What a batch says of positions and members; nothing if no coordinator made it. */
    List<GroupRecord> records(long batchId) {
        return written.getOrDefault(batchId, List.of());
    }

    void committed(GroupRecord record) {
        apply(record);
        if (record instanceof GroupRecord.Member member) {
            Program program = programs.getOrDefault(member.group(), Map.of()).get(member.member());
            if (program != null && program.isAhead) {
                program.isAhead = !Stream.concat(member.assigned().stream(), member.leaving().stream())
                        .map(GroupTruth::id)
                        .toList()
                        .containsAll(program.reads);
            }
        }
    }

    private void apply(GroupRecord record) {
        if (record instanceof GroupRecord.Member member) {
            Map<String, GroupRecord.Member> group = members.computeIfAbsent(member.group(), name -> new TreeMap<>());
            if (member.epoch() < 0) {
                group.remove(member.member());
            } else {
                group.put(member.member(), member);
            }
        }
    }

    void cut(String group, List<GroupRecord> remaining) {
        Map<String, GroupRecord.Member> before = members(group);
        members.remove(group);
        remaining.forEach(this::apply);
        programs(group).forEach((member, program) -> {
            program.isAhead |=
                    !Objects.equals(before.get(member), members(group).get(member));
        });
    }

    /** By member id. */
    Map<String, GroupRecord.Member> members(String group) {
        return members.getOrDefault(group, Map.of());
    }

    /** By group and member id. */
    Map<String, Map<String, Program>> programs() {
        return programs;
    }

    Map<String, Program> programs(String group) {
        return programs.computeIfAbsent(group, name -> new TreeMap<>());
    }

    static LogId id(GroupRecord.Part part) {
        return new LogId(part.topicId(), part.partition());
    }
}
