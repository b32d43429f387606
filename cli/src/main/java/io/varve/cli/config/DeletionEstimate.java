// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import static io.varve.proto.v1.ConsumeServiceGrpc.getListOffsetsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getDescribeTopicsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Failures;
import io.varve.cli.Units;
import io.varve.proto.Quantities;
import io.varve.proto.v1.ChangedConfig;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.PartitionDescription;
import io.varve.proto.v1.TopicConfigResult;
import io.varve.proto.v1.TopicDescription;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.ToLongFunction;

/**
 * What a change of configs deletes from one topic. It counts offsets, and assumes that a partition's records have equal sizes. <i>Immutable.</i>
 *
 * @param deletes whether the change deletes records that the topic has now, or their number is unknown
 */
record DeletionEstimate(String sentence, boolean deletes) {
    private static final String POLICY = "cleanup.policy";
    private static final String MILLIS = "retention.ms";
    private static final String BYTES = "retention.bytes";
    private static final String HOLD = "remote.retention.hold";
    private static final String TIERED = "remote.storage.enable";
    private static final long UNLIMITED = Long.MAX_VALUE;

    /** The configs whose change can delete records. */
    static final Set<String> CONFIGS = Set.of(POLICY, MILLIS, BYTES, HOLD, TIERED);

    /** The limits that a topic's effective configs amount to. */
    private record Limits(long millis, long bytes, boolean compacts, boolean isTiered) {
        static Limits of(Map<String, String> configs) {
            String policy = configs.getOrDefault(POLICY, "delete");
            boolean isTiered = Boolean.parseBoolean(configs.get(TIERED));
            boolean expires = policy.contains("delete") && !(isTiered && Boolean.parseBoolean(configs.get(HOLD)));
            return new Limits(
                    expires ? limit(configs.getOrDefault(MILLIS, "-1"), Quantities::millis) : UNLIMITED,
                    expires ? limit(configs.getOrDefault(BYTES, "-1"), Quantities::bytes) : UNLIMITED,
                    policy.contains("compact"),
                    isTiered);
        }

        private static long limit(String value, ToLongFunction<String> parser) {
            return value.startsWith("-") ? UNLIMITED : parser.applyAsLong(value);
        }
    }

    /**
     * Returns empty if the change tightens no limit. It never fails, because a caller may alter a topic without the permission to describe it.
     *
     * @param change the result of validating the change
     */
    static Optional<DeletionEstimate> of(AdminCalls calls, TopicConfigResult change, long nowMillis) {
        try {
            var request = DescribeTopicsRequest.newBuilder().addNames(change.getTopic());
            TopicDescription topic =
                    calls.call(getDescribeTopicsMethod(), request.build()).getTopics(0);
            return topic.hasError()
                    ? undescribed(change, topic.getError().getMessage())
                    : of(calls, topic, change, nowMillis);
        } catch (IllegalArgumentException e) {
            return Optional.empty(); // The node refuses this value, and says why.
        } catch (CompletionException e) {
            return undescribed(change, String.valueOf(Failures.of(e).getMessage()));
        }
    }

    /** Without the topic's description, only the changed configs can show that nothing is deleted. */
    private static Optional<DeletionEstimate> undescribed(TopicConfigResult change, String cause) {
        return change.getConfigsList().stream().anyMatch(DeletionEstimate::mayTighten)
                ? Optional.of(unknown(change.getTopic(), cause))
                : Optional.empty();
    }

    private static boolean mayTighten(ChangedConfig config) {
        String before = config.getBefore();
        String after = config.getAfter();
        return switch (config.getName()) {
            case MILLIS, BYTES ->
                before.isEmpty() || Limits.limit(after, Long::parseLong) < Limits.limit(before, Long::parseLong);
            case HOLD, TIERED -> before.equals("true") && !after.equals("true");
            case POLICY -> !before.equals(after);
            default -> false;
        };
    }

    private static Optional<DeletionEstimate> of(
            AdminCalls calls, TopicDescription topic, TopicConfigResult change, long nowMillis) {
        Map<String, String> configs = new HashMap<>();
        topic.getConfigsList().forEach(config -> configs.put(config.getName(), config.getValue()));
        configs.put(TIERED, Boolean.toString(topic.getTiered()));
        change.getConfigsList().stream()
                .filter(config -> !config.getBefore().isEmpty())
                .forEach(config -> configs.put(config.getName(), config.getBefore()));
        Limits before = Limits.of(configs);
        change.getConfigsList().forEach(config -> configs.put(config.getName(), config.getAfter()));
        Limits after = Limits.of(configs);
        boolean startsCompaction = after.compacts && !before.compacts;
        boolean leavesStore = before.isTiered && !after.isTiered;
        if (after.millis >= before.millis && after.bytes >= before.bytes && !startsCompaction && !leavesStore) {
            return Optional.empty();
        }
        Map<Integer, Long> firstYoung = new HashMap<>();
        if (after.millis < Math.min(before.millis, nowMillis)) {
            for (OffsetResult found : firstAfter(calls, topic, nowMillis - after.millis)) {
                if (found.hasError()) {
                    return Optional.of(unknown(topic.getName(), found.getError().getMessage()));
                }
                firstYoung.put(found.getPartition(), found.getOffset());
            }
        }
        long total = 0;
        long deleted = 0;
        for (PartitionDescription partition : topic.getPartitionsList()) {
            long start = partition.getLogStartOffset();
            if (partition.getLogEndOffset() <= 0 && !partition.getStatus().equals("ok")) {
                return Optional.of(
                        unknown(topic.getName(), "partition " + partition.getPartition() + " is unavailable"));
            }
            long records = Math.max(0, partition.getHighWatermark() - start);
            long byTime = firstYoung.getOrDefault(partition.getPartition(), start) - start;
            long bySize = after.bytes < before.bytes ? beyondSize(partition, records, after.bytes) : 0;
            long onlyRemote = leavesStore ? partition.getTiers().getLocalStartOffset() - start : 0;
            total += records;
            deleted += Math.min(records, Math.max(byTime, Math.max(bySize, onlyRemote)));
        }
        String reason =
                after.millis < before.millis ? ", because it keeps records for " + Units.span(after.millis) : "";
        return Optional.of(counted(topic.getName(), deleted, total, startsCompaction, reason));
    }

    private static Iterable<OffsetResult> firstAfter(AdminCalls calls, TopicDescription topic, long millis) {
        var request = ListOffsetsRequest.newBuilder().setForward(true);
        topic.getPartitionsList()
                .forEach(partition -> request.addQueriesBuilder()
                        .setTopic(topic.getName())
                        .setPartition(partition.getPartition())
                        .setTimestampMs(millis)
                        .setByAge(true));
        return calls.call(getListOffsetsMethod(), request.build()).getResultsList();
    }

    /** An upper bound, because only whole segments are deleted for their size. */
    private static long beyondSize(PartitionDescription partition, long records, long limitBytes) {
        long size = Math.max(partition.getSizeBytes(), partition.getTiers().getTotalSizeBytes());
        return size <= limitBytes ? 0 : Math.round(records * (1 - (double) limitBytes / size));
    }

    private static DeletionEstimate counted(String topic, long deleted, long total, boolean compacts, String reason) {
        String all = "the " + Units.counted(total, "record") + " of topic " + topic;
        String count = deleted == 0
                ? "this change deletes none of " + all + " now"
                : "this change permanently deletes about " + Units.grouped(deleted) + " of " + all + reason;
        if (!compacts || total == 0) {
            return new DeletionEstimate(count, deleted > 0);
        }
        String compaction = "compaction permanently deletes all but the latest record of each key";
        return new DeletionEstimate(deleted == 0 ? compaction + " among " + all : count + ", and " + compaction, true);
    }

    private static DeletionEstimate unknown(String topic, String cause) {
        return new DeletionEstimate(
                "this change may delete records of topic " + topic + ", which could not be counted: " + cause, true);
    }
}
