// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import com.google.protobuf.ByteString;
import io.varve.client.ClusterDescription;
import io.varve.client.ConfigEntry;
import io.varve.client.CreateTopicResult;
import io.varve.client.DeleteRecordsResult;
import io.varve.client.DeleteTopicResult;
import io.varve.client.ErrorCode;
import io.varve.client.Node;
import io.varve.client.PartitionDescription;
import io.varve.client.ServerInfo;
import io.varve.client.TopicDescription;
import io.varve.client.TopicListing;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GetServerInfoResponse;
import io.varve.proto.v1.Limits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Converts protobuf responses to the types of the public API. */
final class Answers {
    private Answers() {}

    /** Returns the items of a batch response, after checking that there is one for each requested item. */
    static <T> List<T> sized(List<T> items, int expected, String call) {
        if (items.size() != expected) {
            throw Exceptions.of(Errors.local(
                    ErrorCode.INTERNAL,
                    "UNKNOWN_SERVER_ERROR",
                    call + " returned " + items.size() + " results instead of " + expected,
                    ""));
        }
        return items;
    }

    /** Returns the only item of a batch response, or throws its error. */
    static <T> T single(List<T> items, Function<T, Optional<VarveException>> error) {
        T item = items.get(0);
        error.apply(item).ifPresent(failure -> {
            throw failure;
        });
        return item;
    }

    /** Throws the error of a result, if it has one. */
    static void throwIf(boolean present, Error error) {
        if (present) {
            throw Exceptions.of(Errors.of(error));
        }
    }

    static CreateTopicResult created(io.varve.proto.v1.CreateTopicResult result) {
        return new CreateTopicResult(
                result.getName(),
                id(result.getTopicId()),
                result.getPartitions(),
                result.getReplicationFactor(),
                error(result.hasError(), result.getError()));
    }

    static DeleteTopicResult deleted(io.varve.proto.v1.DeleteTopicResult result) {
        return new DeleteTopicResult(result.getName(), error(result.hasError(), result.getError()));
    }

    static DeleteRecordsResult trimmed(io.varve.proto.v1.DeleteRecordsResult result) {
        return new DeleteRecordsResult(
                TopicPartition.of(result.getTopic(), result.getPartition()),
                result.getLogStartOffset(),
                error(result.hasError(), result.getError()));
    }

    static TopicListing listing(io.varve.proto.v1.TopicListing topic) {
        return new TopicListing(
                topic.getName(),
                topic.getTopicId(),
                topic.getPartitions(),
                topic.getReplicationFactor(),
                topic.getDurability());
    }

    static TopicDescription description(io.varve.proto.v1.TopicDescription topic) {
        return new TopicDescription(
                topic.getName(),
                topic.getTopicId(),
                topic.getReplicationFactor(),
                topic.getMinInsyncReplicas(),
                topic.getDurability(),
                topic.getConfigsList().stream()
                        .map(c -> new ConfigEntry(c.getName(), c.getValue(), c.getIsDefault()))
                        .toList(),
                topic.getPartitionsList().stream().map(Answers::partition).toList(),
                error(topic.hasError(), topic.getError()));
    }

    private static PartitionDescription partition(io.varve.proto.v1.PartitionDescription p) {
        return new PartitionDescription(
                p.getPartition(),
                p.getLeader(),
                p.getLeaderEpoch(),
                p.getPartitionEpoch(),
                new PartitionDescription.ReplicaSets(p.getReplicasList(), p.getIsrList(), p.getElrList()),
                new PartitionDescription.Offsets(
                        p.getLogStartOffset(), p.getHighWatermark(), p.getLogEndOffset(), p.getFlushedEndOffset()),
                p.getSizeBytes(),
                p.getStatus());
    }

    static ClusterDescription cluster(ClusterMetadata metadata) {
        return new ClusterDescription(
                metadata.getClusterId(),
                metadata.getControllerId(),
                metadata.getMetadataIndex(),
                metadata.getNodesList().stream()
                        .map(n -> new Node(n.getId(), n.getHost(), n.getPort(), n.getRack(), n.getFenced()))
                        .toList());
    }

    static ServerInfo serverInfo(GetServerInfoResponse info) {
        Limits limits = info.getLimits();
        return new ServerInfo(
                info.getVersion(),
                info.getMinProtocolVersion(),
                info.getMaxProtocolVersion(),
                info.getFeatureLevel(),
                info.getFeaturesList(),
                info.getClusterId(),
                info.getNodeId(),
                new ServerInfo.Limits(
                        limits.getMaxBatchBytes(),
                        limits.getMaxInFlightBatches(),
                        limits.getMaxTopicNameLength(),
                        limits.getMaxPartitions()));
    }

    /** Converts a number that nodes report as -1 if it is unknown. */
    static OptionalLong known(long number) {
        return number < 0 ? OptionalLong.empty() : OptionalLong.of(number);
    }

    /** Converts a duration that nodes report as -1 if it is unknown. */
    static Optional<Duration> time(long milliseconds) {
        return milliseconds < 0 ? Optional.empty() : Optional.of(Duration.ofMillis(milliseconds));
    }

    /** Returns the constant with the same name after the prefix, or {@code UNKNOWN} for a value that only a newer node knows. */
    static <E extends Enum<E>> E constant(Class<E> type, String prefix, Enum<?> wireValue) {
        for (E constant : type.getEnumConstants()) {
            if (wireValue.name().equals(prefix + constant.name())) {
                return constant;
            }
        }
        return Enum.valueOf(type, "UNKNOWN");
    }

    static List<VarveException> errors(List<Error> errors) {
        return errors.stream().map(error -> Exceptions.of(Errors.of(error))).toList();
    }

    static Optional<VarveException> error(boolean present, Error error) {
        return present ? Optional.of(Exceptions.of(Errors.of(error))) : Optional.empty();
    }

    private static String id(ByteString bytes) {
        return Uuids.isUuid(bytes) ? Uuids.toText(Uuids.fromBytes(bytes)) : "";
    }
}
