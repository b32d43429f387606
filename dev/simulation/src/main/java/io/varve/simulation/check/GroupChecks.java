// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.storage.LogId;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Has every invariant hear of groups. */
final class GroupChecks implements GroupEvents {
    private final Evidence evidence;
    private final List<Invariant> invariants;
    private final Map<String, PartitionTruth> homes = new TreeMap<>(); // by group

    GroupChecks(Evidence evidence, List<Invariant> invariants) {
        this.evidence = evidence;
        this.invariants = invariants;
    }

    /** The committed batches of a partition from {@code fromIndex} on are new. */
    void advanced(PartitionTruth partition, int fromIndex) {
        for (int i = fromIndex; i < partition.committed.size(); i++) {
            List<GroupRecord> records =
                    evidence.groups.records(partition.committed.at(i).batchId());
            if (!records.isEmpty()) {
                records.forEach(evidence.groups::committed);
                records.forEach(record -> homes.put(record.group(), partition));
                invariants.forEach(invariant -> invariant.grouped(partition, records));
            }
        }
    }

    /** Records of this partition may have been given up, or the partition itself. Its groups are what the remaining records say. */
    void cut(PartitionTruth partition) {
        homes.forEach((group, home) -> {
            if (home == partition && (partition.deleted || !partition.losses().isEmpty())) {
                List<GroupRecord> remaining = IntStream.range(0, partition.deleted ? 0 : partition.committed.size())
                        .mapToObj(i -> evidence.groups.records(
                                partition.committed.at(i).batchId()))
                        .flatMap(List::stream)
                        .filter(record -> record.group().equals(group))
                        .toList();
                evidence.groups.cut(group, remaining);
                invariants.forEach(invariant -> invariant.groupCut(group, remaining));
            }
        });
    }

    @Override
    public void wrote(long batchId, ByteBuffer batch) {
        evidence.groups.wrote(batchId, batch);
    }

    @Override
    public void stored(int epoch, CommitOffsetsRequest asked, CommitOffsetsResponse answer) {
        invariants.forEach(invariant -> invariant.positionsStored(epoch, asked.getGroup(), answer.getResultsList()));
    }

    @Override
    public void told(int epoch, String group, List<CommittedOffset> positions) {
        invariants.forEach(invariant -> invariant.positionsTold(epoch, group, positions));
    }

    @Override
    public void threw(int node, String doing, Throwable cause) {
        StringWriter text = new StringWriter();
        cause.printStackTrace(new PrintWriter(text));
        evidence.report("EXCEPTION", null, "node " + node + ", " + doing + ": " + text);
    }

    @Override
    public void joins(String group, String member, List<String> topics) {
        evidence.groups.programs(group).put(member, new GroupTruth.Program(topics));
    }

    @Override
    public void leaves(String group, String member) {
        evidence.groups.programs(group).remove(member);
    }

    @Override
    public void takes(String group, String member, LogId partition) {
        invariants.forEach(invariant -> invariant.taken(group, member, partition));
        GroupTruth.Program program = evidence.groups.programs(group).get(member);
        if (program != null) {
            program.reads.add(partition);
        }
    }

    @Override
    public void begins(String group, LogId partition, CommittedOffset position) {
        invariants.forEach(invariant -> invariant.begun(group, partition, position));
    }

    @Override
    public void givesUp(String group, String member, LogId partition) {
        GroupTruth.Program program = evidence.groups.programs(group).get(member);
        if (program != null) {
            program.reads.remove(partition);
        }
    }

    @Override
    public void refused(String group, String member, String why) {
        evidence.report("EXCEPTION", null, "member " + member + " of group " + group + " was told: " + why);
    }
}
