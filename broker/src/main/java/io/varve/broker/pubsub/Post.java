// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.broker.data.AppendOrigin;
import io.varve.broker.data.Appender;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import io.varve.proto.v1.PublishResult;
import io.varve.proto.v1.Record;
import io.varve.record.BatchHeader;
import io.varve.record.Sizes;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The records of one request without a token. All are checked before the first is sent. They are then published in parts that fit a batch, one part
 * after the other, and the node's own retries store none twice. <i>Its steps run one at a time</i>, on any thread.
 */
public final class Post {
    public static final int RECORDS_MAX = 100_000;

    private static final int PART_BYTES = 1 << 20;

    /** What a record can take in a batch beyond its size in a request, and what a header takes in the heap beyond that. */
    private static final int RECORD_OVERHEAD_BYTES = 21;

    private static final int HEADER_OVERHEAD_BYTES = 8;

    /**
     * The outcome of each record, in their order.
     *
     * @param offsets -1 for a record that is not known to be stored
     * @param error the first error, or null if all records are stored
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Result(
            int[] partitions, long[] offsets, @Nullable Error error) {}

    private final PubSub node;
    private final Caller caller;
    private final TopicImage topic;
    private final int batchBytesMax;
    private final boolean needsKeys;

    /** The parts before the open one. Records take several times their size as objects. */
    private final Queue<ByteString> parts = new ArrayDeque<>();

    private PublishRequest.Builder open = PublishRequest.newBuilder();
    private int openBytes = BatchHeader.SIZE_BYTES;
    private int[] partitions = new int[1];
    private long[] offsets = {};
    private int count;
    private int sent;

    Post(PubSub node, Caller caller, TopicImage topic) {
        this.node = node;
        this.caller = caller;
        this.topic = topic;
        this.batchBytesMax = node.plane
                .writer()
                .maxBatchBytes(TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES));
        this.needsKeys = TopicConfigCatalog.isCompacted(topic) || TopicConfigCatalog.hasKeyConditions(topic.configs());
    }

    public int recordBytesMax() {
        return batchBytesMax;
    }

    public int partitionCount() {
        return topic.partitions().size();
    }

    /**
     * @param partition null to route the record by its key
     * @throws BrokerException if the topic would refuse the record
     */
    public void add(Record record, @Nullable Integer partition) {
        check(record, partition);
        int bytes =
                record.getSerializedSize() + RECORD_OVERHEAD_BYTES + HEADER_OVERHEAD_BYTES * record.getHeadersCount();
        boolean fits =
                open.getRecordsCount() < PubSub.RECORDS_MAX && openBytes + bytes <= Math.min(PART_BYTES, batchBytesMax);
        if (!fits && open.getRecordsCount() > 0) {
            closePart();
        }
        open.addRecords(record);
        openBytes += bytes;
        partitions = count < partitions.length ? partitions : Arrays.copyOf(partitions, 2 * count);
        partitions[count++] = partition == null ? -1 : partition;
    }

    private void closePart() {
        parts.add(open.build().toByteString());
        open = PublishRequest.newBuilder();
        openBytes = BatchHeader.SIZE_BYTES;
    }

    private void check(Record record, @Nullable Integer partition) {
        if (count == RECORDS_MAX) {
            throw refused(
                    ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                    "exceeds the limit of " + RECORDS_MAX + " records in a request",
                    "send several requests");
        }
        int bytes = BatchHeader.SIZE_BYTES + record.getSerializedSize();
        if (bytes > batchBytesMax) {
            throw refused(
                    ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                    "takes " + Sizes.of(bytes, batchBytesMax) + " in a batch, and the limit is "
                            + Sizes.of(batchBytesMax, bytes),
                    "raise max.message.bytes of the topic");
        }
        if (!record.hasKey() && (needsKeys || (!record.hasValue() && record.getHeadersCount() == 0))) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_RECORD,
                    needsKeys
                            ? "has no key, but the topic is compacted or has key.conditions"
                            : "has no key, value or header",
                    "give it a key");
        }
        if (partition != null && (partition < 0 || partition >= partitionCount())) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "names partition " + partition + ", but the topic has the partitions 0 to "
                            + (partitionCount() - 1),
                    "omit the partition to route the record by its key");
        }
    }

    private BrokerException refused(ErrorReason reason, String problem, String hint) {
        return new BrokerException(reason, "topic " + topic.name() + ": record " + (count + 1) + " " + problem, hint);
    }

    /** Stores the records with acks=all, and stops after the first part with an error. The future never fails. */
    public CompletableFuture<Result> send() {
        offsets = new long[count];
        Arrays.fill(offsets, -1);
        partitions = Arrays.copyOf(partitions, count);
        return CompletableFuture.completedFuture(this)
                .thenCompose(Post::sendParts)
                .handle((_, failure) -> new Result(partitions, offsets, failure == null ? null : errorOf(failure)));
    }

    private CompletableFuture<Void> sendParts() {
        Retries retries = new Retries(node.plane, caller);
        if (parts.isEmpty()) {
            PublishRequest.Builder only = open;
            open = PublishRequest.newBuilder();
            return count == 0 ? CompletableFuture.completedFuture(null) : publish(only, retries);
        }
        closePart();
        try (Appender budget = node.plane.appender(caller, AppendOrigin.HTTP)) {
            Runnable release = budget.chargeOrRefuse(
                    parts.stream().mapToInt(ByteString::size).sum());
            return CompletableFuture.completedFuture(retries)
                    .thenCompose(this::publishNext)
                    .whenComplete((_, _) -> release.run());
        }
    }

    private CompletableFuture<Void> publishNext(Retries retries) {
        try {
            return parts.isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : publish(PublishRequest.newBuilder().mergeFrom(parts.remove()), retries)
                            .thenComposeAsync(
                                    _ -> publishNext(retries),
                                    node.plane.resources().calls());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    private CompletableFuture<Void> publish(PublishRequest.Builder part, Retries retries) {
        PublishToken token = node.tokens.take(topic);
        PublishRequest request =
                part.setTopic(topic.name()).setToken(token.encode()).build();
        try {
            return PublishCall.start(node.plane, caller, AppendOrigin.HTTP, request, this::chosenPartition)
                    .thenAccept(response -> {
                        node.tokens.giveBack(token);
                        note(response);
                    });
        } catch (BrokerException refusal) {
            node.tokens.giveBack(token);
            // A client that repeats a half-stored request stores duplicates, so the rest waits for a quota or budget.
            if (sent == 0 || !refusal.error().getRetriable() || !retries.mayContinue()) {
                throw refusal;
            }
            return retries.pause()
                    .thenComposeAsync(
                            _ -> publish(part, retries), node.plane.resources().calls());
        }
    }

    private @Nullable Integer chosenPartition(int index) {
        return partitions[sent + index] < 0 ? null : partitions[sent + index];
    }

    private void note(PublishResponse response) {
        Error first = null;
        for (PublishResult result : response.getResultsList()) {
            partitions[sent] = result.getPartition();
            offsets[sent++] = result.getOffset();
            first = first == null && result.hasError() ? result.getError() : first;
        }
        BrokerException.throwIfSet(first);
    }

    private Error errorOf(Throwable failure) {
        Error error = BrokerException.errorOf(failure);
        return Arrays.stream(offsets).allMatch(offset -> offset < 0)
                ? error
                : error.toBuilder().setOutcome(Outcome.OUTCOME_INDETERMINATE).build();
    }
}
