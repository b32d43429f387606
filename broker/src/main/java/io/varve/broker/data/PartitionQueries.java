// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.security.Caller;
import io.varve.loop.LoopClock;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardListOffsetsRequest;
import io.varve.proto.internal.v1.ForwardListOffsetsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.ListOffsetsResponse;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.replication.Append;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.PartitionStatus;
import io.varve.replication.ReadIsolation;
import io.varve.replication.RejectReason;
import io.varve.replication.Role;
import io.varve.replication.producer.ProducerView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Answers questions about offsets, leader epochs and producers. Futures fail with a {@link BrokerException}. <i>Thread-safe.</i> */
public final class PartitionQueries {
    /** A position in a partition that is not a timestamp. */
    public enum Position {
        EARLIEST,
        /** The first offset on the leader's disk. */
        EARLIEST_LOCAL,
        /** The last offset in the object store, or -1. */
        LATEST_TIERED,
        /** The offset at which the next upload begins, or -1 for an untiered partition. */
        EARLIEST_PENDING_UPLOAD,
        LATEST,
        MAX_TIMESTAMP
    }

    /** @param leaderEpoch the newest epoch that is not above the requested one; both fields are -1 if there is none */
    public record EpochEnd(int leaderEpoch, long endOffset) {}

    private final PartitionLookup lookup;
    private final LeaderRouter router;
    private final LoopClock clock;
    private final Executor codecs;

    PartitionQueries(PartitionLookup lookup, LeaderRouter router, LoopClock clock, Executor codecs) {
        this.codecs = codecs;
        this.lookup = lookup;
        this.router = router;
        this.clock = clock;
    }

    /** Returns the time from which callers compute the timestamps of their queries, and the ages of the results. */
    public long nowMillis() {
        return clock.currentTimeMillis();
    }

    /** One partition of a request. A leader epoch of 0 or less is not checked, because epochs begin at 1. */
    public record Target(String topic, int partition, int leaderEpoch) {}

    public CompletableFuture<OffsetAnswer.Found> offset(Caller caller, Target target, Position position) {
        return offset(caller, target, position, ReadIsolation.UNCOMMITTED);
    }

    /** For a committed reader, the partition ends at its last stable offset (T16). */
    public CompletableFuture<OffsetAnswer.Found> offset(
            Caller caller, Target target, Position position, ReadIsolation isolation) {
        return ask(
                caller,
                Operation.OPERATION_DESCRIBE,
                target,
                partition -> found(
                        partition,
                        switch (position) {
                            case EARLIEST -> partition.beginning();
                            case EARLIEST_LOCAL -> partition.localBeginning();
                            case LATEST_TIERED -> partition.lastUploaded();
                            case EARLIEST_PENDING_UPLOAD -> partition.firstPendingUpload();
                            case LATEST -> partition.end(isolation);
                            case MAX_TIMESTAMP -> partition.atNewestTime(isolation);
                        }));
    }

    /** Finds the first record that is at least this new and visible with this isolation; the end, without a timestamp, if there is none. */
    public CompletableFuture<OffsetAnswer.Found> offset(
            Caller caller, Target target, long timestampMillis, ReadIsolation isolation) {
        return ask(
                caller,
                Operation.OPERATION_DESCRIBE,
                target,
                partition -> found(partition, partition.at(timestampMillis, isolation)));
    }

    /** Where the records of a leader epoch end. A consumer detects truncation with it. */
    public CompletableFuture<EpochEnd> epochEnd(Caller caller, Target target, int epoch) {
        return ask(caller, Operation.OPERATION_DESCRIBE, target, partition -> {
            PartitionStatus now = requireRole(partition, Set.of(Role.LEADING));
            if (epoch < 0 || epoch > now.leaderEpoch()) {
                return CompletableFuture.completedFuture(new EpochEnd(-1, -1));
            }
            return found(partition, partition.endOfEpoch(epoch))
                    .thenApply(end -> new EpochEnd(end.leaderEpoch(), end.offset()));
        });
    }

    /** The idempotent producers of a partition that this node leads or follows. */
    public CompletableFuture<List<ProducerView>> producers(Caller caller, Target target) {
        return ask(caller, Operation.OPERATION_READ, target, partition -> {
            requireRole(partition, Set.of(Role.LEADING, Role.FOLLOWING));
            return partition.producers();
        });
    }

    /** The state of this node's replica, without an ACL check; empty if it has none. */
    public Optional<PartitionStatus> status(UUID topicId, int partition) {
        return Optional.ofNullable(lookup.find(topicId, partition)).map(Partition::status);
    }

    /** Fails as a whole if one of the topics is denied. All other errors are reported per query. */
    public CompletableFuture<ListOffsetsResponse> listOffsets(Caller caller, ListOffsetsRequest request) {
        caller.authorize(request);
        return (request.getForward()
                        ? find(request.getQueriesList(), caller.timeLeft())
                        : local(request.getQueriesList()))
                .thenApply(results ->
                        ListOffsetsResponse.newBuilder().addAllResults(results).build());
    }

    /** Begins a query for {@link #find}, which still needs its position. */
    public static OffsetQuery.Builder query(String topic, int partition) {
        return OffsetQuery.newBuilder().setTopic(topic).setPartition(partition);
    }

    /** Asks the leader of each partition, without an ACL check. The future has one result per query, and never fails. */
    public CompletableFuture<List<OffsetResult>> find(List<OffsetQuery> queries, Duration timeout) {
        return router.scatter(
                queries,
                query -> router.toPartition(query.getTopic(), query.getPartition(), true),
                (route, part) -> route.isLocal() ? local(part) : remote(route, part, timeout),
                (query, error) -> result(query).setError(error).build());
    }

    private CompletableFuture<List<OffsetResult>> remote(Route route, List<OffsetQuery> queries, Duration timeout) {
        var request = ForwardListOffsetsRequest.newBuilder()
                .setRequest(ListOffsetsRequest.newBuilder().addAllQueries(queries));
        return route.forward(request.build(), ForwardListOffsetsResponse.class, timeout, Effect.QUERY)
                .thenApply(response -> response.getResponse().getResultsList());
    }

    private CompletableFuture<List<OffsetResult>> local(List<OffsetQuery> queries) {
        return Futures.all(queries.stream().map(this::local).toList());
    }

    private CompletableFuture<OffsetResult> local(OffsetQuery query) {
        Target target = new Target(query.getTopic(), query.getPartition(), Append.ANY_EPOCH);
        return ask(Caller.cluster(), Operation.OPERATION_DESCRIBE, target, partition -> local(query, partition))
                .exceptionally(failure ->
                        result(query).setError(BrokerException.errorOf(failure)).build());
    }

    private CompletableFuture<OffsetResult> local(OffsetQuery query, Partition partition) {
        CompletableFuture<OffsetAnswer> answer = switch (query.getPositionCase()) {
            case BEGINNING, TRIM_BEFORE -> partition.beginning();
            case END -> partition.end(isolation(query.getIsolation()));
            case TIMESTAMP_MS ->
                query.getByAge()
                        ? partition
                                .arrivals()
                                .firstYoung(query.getTimestampMs(), nowMillis(), isolation(query.getIsolation()))
                        : partition.at(query.getTimestampMs(), isolation(query.getIsolation()));
            case OFFSET ->
                new RecordTimes(partition, query.getIsolation() != Isolation.ISOLATION_READ_UNCOMMITTED, codecs)
                        .next(query.getOffset());
            case POSITION_NOT_SET ->
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "partition " + partition.name()
                                + ": the query must set one of beginning, end, timestamp_ms, offset and trim_before");
        };
        return found(partition, answer).thenCompose(found -> {
            OffsetResult.Builder result = result(query)
                    .setTopicId(Uuids.toBytes(partition.id().topicId()))
                    .setOffset(found.offset())
                    .setTimestampMs(found.timestampMillis())
                    .setLeaderEpoch(found.leaderEpoch());
            if (query.hasTrimBefore()) {
                result.setFreedBytes(partition.bytesFreedByTrim(query.getTrimBefore()));
            }
            if (query.hasOffset()) {
                var log = partition.status().positions(); // Remote records are assumed to be as large as local ones.
                double bytesPerOffset =
                        (double) log.sizeBytes() / Math.max(1, log.logEndOffset() - log.localStartOffset());
                result.setBacklogBytes((long) (bytesPerOffset * Math.max(0, log.highWatermark() - found.offset())));
                long agingFrom = partition
                        .arrivals()
                        .known()
                        .agingFrom(found.offset(), found.offset() + 1, found.timestampMillis());
                result.setArrivalDelayMs(
                        found.timestampMillis() < 0
                                ? 0
                                : Math.max(0, Math.min(agingFrom, nowMillis()) - found.timestampMillis()));
            }
            return found(partition, partition.epochBefore(found.offset()))
                    .thenApply(before ->
                            result.setPreviousEpoch(before.leaderEpoch()).build());
        });
    }

    /** @throws BrokerException for a level that this release does not know */
    public static ReadIsolation isolation(Isolation requested) {
        return switch (requested) {
            case ISOLATION_READ_COMMITTED -> ReadIsolation.COMMITTED;
            case ISOLATION_READ_UNCOMMITTED, ISOLATION_UNSPECIFIED -> ReadIsolation.UNCOMMITTED;
            case UNRECOGNIZED ->
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "isolation must be ISOLATION_READ_UNCOMMITTED or ISOLATION_READ_COMMITTED");
        };
    }

    private static OffsetResult.Builder result(OffsetQuery query) {
        return OffsetResult.newBuilder().setTopic(query.getTopic()).setPartition(query.getPartition());
    }

    /** Authorizes a partition, finds it and checks the client's leader epoch. */
    <T> CompletableFuture<T> ask(
            Caller caller, Operation operation, Target target, Function<Partition, CompletableFuture<T>> query) {
        try {
            caller.require(operation, Resource.RESOURCE_TOPIC, target.topic());
            Partition partition = lookup.partition(lookup.topic(target.topic()), target.partition());
            int epoch = partition.status().leaderEpoch();
            if (target.leaderEpoch() > 0 && target.leaderEpoch() != epoch) {
                throw new BrokerException(PartitionErrors.refused(
                        target.leaderEpoch() < epoch
                                ? RejectReason.FENCED_LEADER_EPOCH
                                : RejectReason.UNKNOWN_LEADER_EPOCH,
                        "partition " + partition.name() + " is in leader epoch " + epoch + ", not "
                                + target.leaderEpoch()));
            }
            return query.apply(partition);
        } catch (BrokerException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    CompletableFuture<OffsetAnswer.Found> found(Partition partition, CompletableFuture<OffsetAnswer> answer) {
        return answer.thenApply(known -> {
            if (known instanceof OffsetAnswer.Refused refused) {
                throw new BrokerException(lookup.withLeader(PartitionErrors.of(refused), partition));
            }
            return (OffsetAnswer.Found) known;
        });
    }

    private static PartitionStatus requireRole(Partition partition, Set<Role> roles) {
        PartitionStatus status = partition.status();
        if (!roles.contains(status.state())) {
            throw new BrokerException(PartitionErrors.refused(
                    RejectReason.NOT_LEADER_OR_FOLLOWER,
                    "partition " + partition.name() + " is not served by this node"));
        }
        return status;
    }
}
