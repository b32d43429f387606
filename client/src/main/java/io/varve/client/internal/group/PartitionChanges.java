// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import io.varve.client.ErrorDetails;
import io.varve.client.TopicPartition;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The changes that the polling thread must apply, in this order. <i>Immutable.</i>
 *
 * @param lost partitions that other members may already be reading
 * @param lossReason why the membership ended, even if it had no partitions; empty if it continues
 * @param revoked partitions to give up, and then to pass to {@link MemberCore#released}
 * @param assigned partitions to read from now on
 * @param failure the error to throw, after which the member retries
 */
public record PartitionChanges(
        Set<TopicPartition> lost,
        String lossReason,
        Set<TopicPartition> revoked,
        Set<TopicPartition> assigned,
        @Nullable ErrorDetails failure) {
    static final PartitionChanges NONE = new PartitionChanges(Set.of(), "", Set.of(), Set.of(), null);
}
