// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Map;

/**
 * A snapshot of a consumer's group membership. <i>Immutable.</i>
 *
 * @param group the group id
 * @param memberId the member id; empty while the consumer is not a member
 * @param memberEpoch the member epoch, which increases as the member accepts new assignments; 0 before the first one,
 *     and -1 while the consumer has lost the partitions whose records it has returned, until the next poll
 * @param instanceId the instance id of a static member; otherwise empty
 * @param topicIds the {@link TopicDescription#topicId} that the consumer reads in each partition, so that a transaction cannot
 *     commit an offset of a deleted topic for a new one with the same name
 */
public record ConsumerGroupMetadata(
        String group, String memberId, int memberEpoch, String instanceId, Map<TopicPartition, String> topicIds) {
    public ConsumerGroupMetadata {
        topicIds = Map.copyOf(topicIds);
    }

    /** Creates the metadata of a consumer whose offsets belong to whichever topics have their names. */
    public ConsumerGroupMetadata(String group, String memberId, int memberEpoch, String instanceId) {
        this(group, memberId, memberEpoch, instanceId, Map.of());
    }
}
