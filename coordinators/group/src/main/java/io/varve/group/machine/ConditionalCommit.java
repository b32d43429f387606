// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Step;
import io.varve.group.GroupClient;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PartitionName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.timeline.SnapshotRegistry;

/** Commits offsets only if the group still has those that the caller has read (X17). */
public final class ConditionalCommit {
    private ConditionalCommit() {}

    /**
     * Returns an operation that fails with STALE_MEMBER_EPOCH, and commits nothing, if an offset differs or an open transaction may change it. As any
     * commit without a member id, it is refused while the group has members.
     *
     * @param expected for each offset of the request, the one that it replaces, or -1 for none
     */
    public static Function<KafkaGroups, Step<CommitOffsetsResponse>> of(
            CommitOffsetsRequest request, List<Long> expected) {
        Map<PartitionName, Long> wanted = new LinkedHashMap<>();
        for (int i = 0; i < request.getOffsetsCount(); i++) {
            var offset = request.getOffsets(i);
            wanted.put(OffsetMessages.name(offset.getTopic(), offset.getPartition()), expected.get(i));
        }
        return groups -> {
            String group = request.getGroup();
            // The newest state includes commits that are not replicated yet.
            for (CommittedOffset now :
                    groups.positions(group, List.copyOf(wanted.keySet()), SnapshotRegistry.LATEST_EPOCH)) {
                Long read = wanted.get(OffsetMessages.name(now.getTopic(), now.getPartition()));
                if (read != null && (now.hasError() || now.getOffset() != read)) { // X17
                    throw new CoordinatorException(
                            ErrorReason.ERROR_REASON_STALE_MEMBER_EPOCH,
                            "the offset of group " + group + " in " + now.getTopic() + ":" + now.getPartition()
                                    + " has changed in this cluster since it was read as " + read);
                }
            }
            return groups.commit(GroupClient.NODE, request);
        };
    }
}
