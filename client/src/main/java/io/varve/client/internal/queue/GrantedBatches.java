// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.queue;

import io.varve.client.ConsumerRecord;
import io.varve.client.Serde;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.internal.Connections;
import io.varve.client.internal.consume.RecordDecoder;
import io.varve.client.internal.worker.Job;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.GrantedRange;
import io.varve.proto.v1.WorkGrant;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The batches of one grant. The first thread that needs a record parses them, once for all acquired records. Keys and
 * values are copied and deserialized only for the records that start. <i>Thread-safe.</i>
 */
final class GrantedBatches {
    private final WorkGrant grant;
    private final ByteBuffer bytes;
    private volatile @Nullable Parsed parsed;

    /**
     * @param records by their position in the grant; null for one that could not be read
     * @param damage why records are missing
     */
    private record Parsed(List<@Nullable LogRecord> records, int[] leaderEpochs, String damage) {}

    /** A record that the application cannot be given. The message says why. */
    static final class UnreadableException extends Exception {
        private static final long serialVersionUID = 1L;

        /** How the record is settled. It is returned if the schema registry or this process is at fault. */
        final AckAction action;

        UnreadableException(AckAction action, String message, @Nullable Throwable cause) {
            super(message, cause, false, false);
            this.action = action;
        }

        boolean isRegistryOutage() {
            return getCause() instanceof SchemaRegistryUnavailableException;
        }
    }

    /** @param bytes memory that the garbage collector owns */
    GrantedBatches(WorkGrant grant, ByteBuffer bytes) {
        this.grant = grant;
        this.bytes = bytes;
    }

    static <K, V> ConsumerRecord<K, V> decode(Job job, Serde<K> keySerde, Serde<V> valueSerde)
            throws UnreadableException {
        Parsed all;
        try {
            all = ((GrantedBatches) job.payload()).parsed();
        } catch (RuntimeException e) {
            // A codec that this process cannot load would fail every record, and use up its deliveries.
            throw new UnreadableException(AckAction.ACK_ACTION_RETURN, "reading " + job + " failed: " + e, e);
        }
        LogRecord record = all.records.get(job.index());
        if (record == null) {
            throw new UnreadableException(
                    AckAction.ACK_ACTION_REJECT, "the record could not be read: " + all.damage, null);
        }
        try {
            return RecordDecoder.decode(
                    job.topic(), job.partition(), record, all.leaderEpochs[job.index()], keySerde, valueSerde);
        } catch (SchemaRegistryUnavailableException e) {
            throw new UnreadableException(
                    AckAction.ACK_ACTION_RETURN, e.details().message(), e);
        } catch (RuntimeException e) {
            // The serde may be at fault, and then rejecting would discard every record.
            throw new UnreadableException(
                    AckAction.ACK_ACTION_RELEASE, "the record could not be deserialized: " + e, e);
        }
    }

    private Parsed parsed() {
        Parsed result = parsed;
        if (result != null) {
            return result;
        }
        synchronized (this) {
            result = parsed;
            if (result == null) {
                result = parse();
                parsed = result;
            }
            return result;
        }
    }

    private Parsed parse() {
        long[] offsets = acquiredOffsets();
        List<@Nullable LogRecord> records = new ArrayList<>(Collections.nCopies(offsets.length, null));
        int[] leaderEpochs = new int[offsets.length];
        String damage = "its batch does not contain it";
        int next = 0;
        int at = bytes.position();
        while (next < offsets.length && bytes.limit() - at >= BatchHeader.SIZE_BYTES) {
            int size = BatchHeader.sizeInBytes(bytes, at);
            if (size < BatchHeader.SIZE_BYTES || size > bytes.limit() - at) {
                damage = "a batch declares " + size + " bytes, but " + (bytes.limit() - at) + " remain";
                break;
            }
            try {
                BatchReader reader =
                        BatchReader.inParts(bytes.slice(at, size), Connections.MAX_BATCH_BYTES, offsets[next]);
                while (next < offsets.length && reader.hasNext()) {
                    LogRecord record = reader.next();
                    while (next < offsets.length && offsets[next] <= record.offset()) {
                        records.set(next, offsets[next] == record.offset() ? record : null);
                        leaderEpochs[next++] = BatchHeader.partitionLeaderEpoch(bytes, at);
                    }
                }
            } catch (InvalidBatchException e) {
                // Q10: the records of this batch are dead, but those of the other batches are not.
                damage = "the batch at offset " + BatchHeader.baseOffset(bytes, at) + " is damaged: " + e.getMessage();
            }
            at += size;
        }
        return new Parsed(records, leaderEpochs, damage);
    }

    private long[] acquiredOffsets() {
        LongStream.Builder offsets = LongStream.builder();
        for (GrantedRange range : grant.getRangesList()) {
            for (long offset = range.getFirstOffset(); offset <= range.getLastOffset(); offset++) {
                offsets.add(offset);
            }
        }
        return offsets.build().toArray();
    }
}
