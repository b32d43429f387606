// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.OffsetResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Finds the offsets that the resets of a consumer group or a queue ask for. It checks no ACLs. <i>Thread-safe.</i> */
public final class ResetPositions {
    private static final int QUERIES_EACH = 3;

    private final List<OffsetReset> wanted = new ArrayList<>();

    /**
     * Expands the resets to one for each partition.
     *
     * @param subject names the group or the queue in errors
     * @param topics finds a topic by its name, or throws a {@link BrokerException}
     * @throws BrokerException if there is no reset, or one has no position
     */
    public ResetPositions(String subject, List<OffsetReset> resets, Function<String, TopicImage> topics) {
        if (resets.isEmpty()) {
            throw refused(subject, "the request has no offsets to reset");
        }
        for (OffsetReset reset : resets) {
            if (reset.getPositionCase() == OffsetReset.PositionCase.POSITION_NOT_SET) {
                throw refused(subject, "topic " + reset.getTopic() + ": the reset has no target position");
            }
            TopicImage topic = topics.apply(reset.getTopic());
            if (reset.hasPartition()) {
                wanted.add(reset);
            } else {
                for (int partition = 0; partition < topic.partitions().size(); partition++) {
                    wanted.add(reset.toBuilder().setPartition(partition).build());
                }
            }
        }
        wanted.sort(Comparator.comparing(OffsetReset::getTopic).thenComparing(OffsetReset::getPartition));
    }

    /**
     * Asks the leaders. The future has one result for each partition, ordered by topic and partition, and never fails.
     *
     * @param current returns the present offset in the partition of a reset, or -1
     */
    public CompletableFuture<List<OffsetResetResult>> find(
            PartitionQueries offsets, ToLongFunction<OffsetReset> current, Duration timeout) {
        return offsets.find(queries(), timeout).thenApply(found -> {
            List<OffsetResetResult> results = new ArrayList<>();
            for (int i = 0; i < wanted.size(); i++) {
                OffsetReset reset = wanted.get(i);
                results.add(result(
                        reset, current.applyAsLong(reset), found.subList(QUERIES_EACH * i, QUERIES_EACH * (i + 1))));
            }
            return results;
        });
    }

    private List<OffsetQuery> queries() {
        List<OffsetQuery> queries = new ArrayList<>();
        for (OffsetReset reset : wanted) {
            var at = PartitionQueries.query(reset.getTopic(), reset.getPartition());
            queries.add(at.setBeginning(true).build());
            queries.add(at.setEnd(true).build());
            queries.add((reset.hasTimestampMs() ? at.setTimestampMs(reset.getTimestampMs()) : at).build());
        }
        return queries;
    }

    /** @param found the log start offset, the end offset, and the offset of the timestamp */
    private static OffsetResetResult result(OffsetReset reset, long old, List<OffsetResult> found) {
        OffsetResetResult.Builder result = OffsetResetResult.newBuilder()
                .setTopic(reset.getTopic())
                .setPartition(reset.getPartition())
                .setOldOffset(old);
        for (OffsetResult one : found) {
            if (one.hasError()) {
                return result.setNewOffset(-1).setError(one.getError()).build();
            }
        }
        long beginning = found.get(0).getOffset();
        long end = found.get(1).getOffset();
        long target = switch (reset.getPositionCase()) {
            case BEGINNING -> beginning;
            case OFFSET -> reset.getOffset();
            case TIMESTAMP_MS -> found.get(2).getOffset();
            case SHIFT -> (old < 0 ? beginning : old) + Math.min(reset.getShift(), end); // The sum cannot overflow.
            default -> end;
        };
        return result.setNewOffset(Math.max(beginning, Math.min(end, target))).build();
    }

    private static BrokerException refused(String subject, String why) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, subject + ": " + why);
    }
}
