// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetRequest;
import io.varve.proto.v1.GetResponse;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.KeyCondition;
import io.varve.record.Murmur2;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the latest record of a key. A log can only be read forwards, so the search reads windows from the end backwards, each twice as wide as the
 * one before. Every step is a unary read, with its budget and quota. <i>Its steps run one at a time</i>, on the call threads.
 */
public final class KeySearch {
    private static final int FIRST_WINDOW = 256;
    private static final int ASSUMED_RECORD_BYTES = 256;
    private static final int STEP_BYTES_MAX = 3 << 20;

    private final DataPlane plane;
    private final Caller caller;
    private final GetRequest request;
    private final TopicImage topic;
    private final boolean hasConditions;
    private final int ownPartition;
    private final CompletableFuture<GetResponse> response = new CompletableFuture<>();
    private final GetResponse.Builder best = GetResponse.newBuilder();
    private int partition;
    private @Nullable StoredRecord latest; // in that partition

    private KeySearch(DataPlane plane, Caller caller, GetRequest request, TopicImage topic) {
        this.plane = plane;
        this.caller = caller;
        this.request = request;
        this.topic = topic;
        this.hasConditions = TopicConfigCatalog.hasKeyConditions(topic.configs());
        this.ownPartition = Murmur2.partitionOf(
                request.getKey().toByteArray(), topic.partitions().size());
        this.partition = ownPartition;
        best.setPartition(ownPartition);
    }

    /** Completing the future ends the search. */
    public static CompletableFuture<GetResponse> start(DataPlane plane, Caller caller, GetRequest request) {
        caller.authorize(request);
        try (ReadSession session = plane.reads(caller, (_, _) -> {})) {
            var search = new KeySearch(
                    plane,
                    caller,
                    request,
                    session.topic(request.getTopic(), TopicAccess.NO_ID).image());
            search.searchPartition();
            return search.response;
        }
    }

    private void searchPartition() {
        latest = null;
        // Only a newer record can replace the best one so far.
        OffsetQuery.Builder first = best.hasRecord()
                ? query().setTimestampMs(best.getRecord().getTimestampMs() + 1)
                : query().setBeginning(true);
        lookUp(List.of(first.build(), query().setEnd(true).build()), found -> {
            OffsetResult end = found.get(1);
            if (hasConditions) {
                best.setPosition(new KeyCondition(
                                topic.name(),
                                Uuids.toText(topic.id()),
                                partition,
                                end.getOffset(),
                                end.getLeaderEpoch())
                        .toString());
            }
            searchBackwards(
                    found.get(0).getOffset(), end.getOffset(), FIRST_WINDOW, () -> searchNewer(end.getOffset()));
        });
    }

    private void searchBackwards(long start, long end, long width, Runnable ifAbsent) {
        long from = Math.max(start, end - width);
        read(from, end, () -> {
            if (latest != null) {
                nextPartition();
            } else if (from > start) {
                searchBackwards(start, from, 2 * width, ifAbsent);
            } else {
                ifAbsent.run();
            }
        });
    }

    /** Compaction may have removed the key's record during the search, because of a newer one. */
    private void searchNewer(long start) {
        if (!TopicConfigCatalog.isCompacted(topic)) {
            nextPartition();
            return;
        }
        lookUp(
                List.of(query().setEnd(true).build()),
                end -> searchBackwards(start, end.get(0).getOffset(), FIRST_WINDOW, this::nextPartition));
    }

    private void nextPartition() {
        if (latest != null
                && (!best.hasRecord()
                        || latest.getTimestampMs() > best.getRecord().getTimestampMs())) {
            best.setRecord(latest).setPartition(partition);
        }
        partition = (partition + 1) % topic.partitions().size();
        if (hasConditions || partition == ownPartition) {
            response.complete(best.build());
        } else {
            searchPartition();
        }
    }

    private void read(long from, long end, Runnable then) {
        if (from >= end) {
            then.run();
            return;
        }
        int throttleMillis = caller.consumed(0);
        if (throttleMillis > 0) {
            CompletableFuture<Void> due = new CompletableFuture<>();
            plane.resources().schedule(() -> due.complete(null), throttleMillis);
            after(due, _ -> read(from, end, then));
            return;
        }
        ReadSession session = plane.reads(caller, (_, _) -> {});
        CompletableFuture<ReadResponse> step = session.read(ReadRequest.newBuilder()
                .setTopic(topic.name())
                .setPartition(partition)
                .setKey(request.getKey())
                .setIsolation(Isolation.ISOLATION_READ_COMMITTED)
                .setOffset(from)
                .setMaxRecords((int) Math.min(end - from, Integer.MAX_VALUE))
                .setMaxBytes((int) Math.min(Math.max(end - from, FIRST_WINDOW) * ASSUMED_RECORD_BYTES, STEP_BYTES_MAX))
                .build());
        after(step.whenComplete((_, _) -> session.close()), found -> {
            found.getRecordsList().stream()
                    .filter(record -> record.getOffset() < end)
                    .forEach(record -> latest = record);
            read(found.getNextOffset(), end, then);
        });
    }

    private OffsetQuery.Builder query() {
        return PartitionQueries.query(topic.name(), partition).setIsolation(Isolation.ISOLATION_READ_COMMITTED);
    }

    private void lookUp(List<OffsetQuery> queries, Consumer<List<OffsetResult>> then) {
        after(plane.queries().find(queries, caller.timeLeft()), found -> {
            found.forEach(one -> BrokerException.throwIfSet(one.hasError() ? one.getError() : null));
            then.accept(found);
        });
    }

    private <T> void after(CompletableFuture<T> step, Consumer<T> then) {
        var unused = step.thenAcceptAsync(
                        result -> {
                            if (!response.isDone()) {
                                then.accept(result);
                            }
                        },
                        plane.resources().calls())
                .exceptionally(failure -> {
                    var error = BrokerException.errorOf(failure);
                    if (error.getReason()
                            == ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE) { // The log's start has moved.
                        after(CompletableFuture.completedFuture(null), _ -> searchPartition());
                    } else {
                        response.completeExceptionally(new BrokerException(error));
                    }
                    return null;
                });
    }
}
