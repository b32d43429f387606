// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import com.google.protobuf.UnsafeByteOperations;
import io.varve.broker.error.BrokerException;
import io.varve.proto.internal.v1.PublishedBatch;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import io.varve.proto.v1.PublishResult;
import io.varve.proto.v1.Record;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.Murmur2;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The records of one request, as one batch for each partition. Apart from default timestamps, the batches depend only on the request and its
 * principal, so every node builds the same ones for a retry (P70). <i>Confined to its call.</i>
 */
final class RoutedRecords {
    private final int[] partitionOfRecord;
    private final long producerId;
    private final List<PublishedBatch> batches = new ArrayList<>();

    /**
     * @param chosen gives the partition of the record with an index, or null to route it by its key
     * @param needsKeys whether the topic is compacted, and would keep a record without a key forever
     * @throws BrokerException if the request is invalid
     */
    RoutedRecords(
            PublishRequest request,
            IntFunction<@Nullable Integer> chosen,
            PublishToken token,
            String principal,
            boolean needsKeys,
            long nowMillis) {
        int count = request.getRecordsCount();
        if (count == 0) {
            throw invalid(request, "the request has no records", "");
        }
        partitionOfRecord = new int[count];
        int expectedBytes = request.getSerializedSize() / Math.min(count, token.partitions());
        Map<Integer, OpenBatch> open = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            Record record = request.getRecords(i);
            // Dynamic languages drop unknown fields silently, which leaves such a record.
            if (!record.hasKey() && !record.hasValue() && record.getHeadersCount() == 0) {
                throw invalid(
                        request,
                        "record " + (i + 1) + " of " + count + " has no key, value or header",
                        "name its fields key, value and headers");
            }
            if (needsKeys && !record.hasKey()) {
                throw invalid(
                        request,
                        "record " + (i + 1) + " of " + count + " has no key, but the topic is compacted",
                        "give every record a key, or set cleanup.policy=delete");
            }
            byte[] key = record.hasKey() ? record.getKey().toByteArray() : null;
            int byKey = key == null ? token.keylessPartition() : Murmur2.partitionOf(key, token.partitions());
            partitionOfRecord[i] = Objects.requireNonNullElse(chosen.apply(i), byKey);
            open.computeIfAbsent(partitionOfRecord[i], partition -> new OpenBatch(expectedBytes))
                    .add(record, key, nowMillis);
        }
        producerId = token.producerId(principal);
        open.forEach((partition, batch) -> batches.add(PublishedBatch.newBuilder()
                .setPartition(partition)
                .setBatch(UnsafeByteOperations.unsafeWrap(batch.build(producerId, token.producerEpoch())))
                .build()));
    }

    private static BrokerException invalid(PublishRequest request, String problem, String hint) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_REQUEST, "topic " + request.getTopic() + ": " + problem, hint);
    }

    List<PublishedBatch> batches() {
        return batches;
    }

    /** Frees the records. The results can still be built. */
    void dropBatches() {
        batches.clear();
    }

    long producerId() {
        return producerId;
    }

    int sizeBytes() {
        return batches.stream().mapToInt(batch -> batch.getBatch().size()).sum();
    }

    /** Returns a response with the result of each record, given the result of each partition's first record. */
    PublishResponse.Builder results(Map<Integer, PublishResult> byPartition) {
        PublishResponse.Builder response = PublishResponse.newBuilder();
        Map<Integer, PublishResult> following = new HashMap<>(byPartition);
        for (int partition : partitionOfRecord) {
            PublishResult result = Objects.requireNonNull(following.get(partition));
            response.addResults(result);
            if (!result.hasError()) {
                following.put(
                        partition,
                        result.toBuilder().setOffset(result.getOffset() + 1).build());
                continue;
            }
            response.setFailed(response.getFailed() + 1);
            if (result.equals(byPartition.get(partition))) {
                Error brief = Error.newBuilder()
                        .setReason(result.getError().getReason())
                        .setOutcome(result.getError().getOutcome())
                        .setMessage("refused together with record " + response.getResultsCount() + " of the request")
                        .build();
                following.put(partition, result.toBuilder().setError(brief).build());
            }
        }
        return response;
    }

    /** A batch, and the checksum of what the caller chose for its records. */
    private static final class OpenBatch {
        private final BatchBuilder builder;
        private final CRC32C checksum = new CRC32C();
        private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

        /** The leader applies the size limit, because it knows the topic's current one. */
        OpenBatch(int expectedBytes) {
            builder = new BatchBuilder(BatchCodec.NONE, Integer.MAX_VALUE, BatchHeader.SIZE_BYTES + expectedBytes);
        }

        void add(Record record, byte @Nullable [] key, long nowMillis) {
            byte[] value = record.hasValue() ? record.getValue().toByteArray() : null;
            digest(key);
            digest(value);
            digest(record.hasTimestampMs() ? record.getTimestampMs() : Long.MIN_VALUE);
            digest(record.getHeadersCount());
            List<RecordHeader> headers = new ArrayList<>(record.getHeadersCount());
            for (io.varve.proto.v1.RecordHeader header : record.getHeadersList()) {
                byte[] headerValue = header.hasValue() ? header.getValue().toByteArray() : null;
                digest(header.getKey().getBytes(StandardCharsets.UTF_8));
                digest(headerValue);
                headers.add(RecordHeader.of(header.getKey(), headerValue));
            }
            builder.tryAppend(record.hasTimestampMs() ? record.getTimestampMs() : nowMillis, key, value, headers);
        }

        private void digest(byte @Nullable [] bytes) {
            digest(bytes == null ? -1 : bytes.length);
            if (bytes != null) {
                checksum.update(bytes);
            }
        }

        private void digest(long value) {
            checksum.update(number.putLong(0, value).array());
        }

        ByteBuffer build(long producerId, short epoch) {
            return builder.build(producerId, epoch, (int) checksum.getValue() & Integer.MAX_VALUE);
        }
    }
}
