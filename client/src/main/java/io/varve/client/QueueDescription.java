// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The configs and the progress of a queue. <i>Immutable.</i>
 *
 * @param configs the effective configs, ordered by name; empty if the caller may not describe them
 * @param partitions the partitions of the topics for which the queue has state, ordered by topic and partition
 * @param error why the queue could not be described, or empty on success
 */
public record QueueDescription(
        String name,
        List<ConfigEntry> configs,
        Optional<String> deadLetterTopic,
        List<Partition> partitions,
        Optional<VarveException> error) {
    public QueueDescription {
        configs = List.copyOf(configs);
        partitions = List.copyOf(partitions);
    }

    /** Returns the sum of the partitions' lags, or an empty value if one of them is unknown. */
    public OptionalLong lag() {
        return error.isPresent() || partitions.stream().anyMatch(p -> p.lag().isEmpty())
                ? OptionalLong.empty()
                : OptionalLong.of(
                        partitions.stream().mapToLong(p -> p.lag().getAsLong()).sum());
    }

    /**
     * The progress of a queue in one partition.
     *
     * @param firstUnfinishedOffset the offset before which all records are done; empty if the queue has not read the
     *     partition yet
     * @param lag the number of unfinished records and unread offsets; empty if it is unknown
     * @param oldestAge the time since the timestamp of the oldest such record; empty if there is none or it is unknown
     * @param workers the number of attached workers
     * @param stall why waiting workers get no records; empty if the partition is not stalled
     * @param error the leader's latest failure to store the state or to copy dead letters, or the failure to query it
     */
    public record Partition(
            TopicPartition partition,
            OptionalLong firstUnfinishedOffset,
            OptionalLong lag,
            Optional<Duration> oldestAge,
            Counts records,
            int workers,
            Optional<Stall> stall,
            Optional<VarveException> error) {}

    /**
     * The numbers of records that the queue has read and that no worker has accepted.
     *
     * @param available the records that can be delivered now
     * @param acquired the records that workers hold
     * @param delayed the records that wait for their due time or their back-off
     * @param blocked the records that wait for an earlier record of their key
     * @param dead the records that wait for their copy in the dead-letter topic
     * @param discarded the dead records that the queue has discarded since the last reset
     * @param expired the unfinished records that retention deleted, since the last reset
     */
    public record Counts(
            long available, long acquired, long delayed, long blocked, long dead, long discarded, long expired) {}

    /** Why a queue delivers nothing from a partition. */
    public enum Stall {
        /** The leader is loading the queue's state. */
        OPENING,
        /** Workers hold {@code share.partition.max.record.locks} records. */
        LOCK_LIMIT,
        /** The unfinished records have reached {@code queue.max.pending}. */
        PENDING_LIMIT,
        /** The unfinished records of all queues have used up the leader's memory for them. */
        NODE_LIMIT,
        /** A cause that this version of the client does not know. */
        UNKNOWN
    }
}
