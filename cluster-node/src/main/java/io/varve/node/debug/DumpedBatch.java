// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.InvalidBatchException;
import io.varve.record.TransactionMarker;
import io.varve.storage.SegmentDump;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The printable header of a stored batch. <i>Immutable.</i>
 *
 * @param fields names and values in output order; only the position, size and status if the batch's length is implausible
 * @param damaged whether the batch is corrupt; false for the preallocated zeros at the end of a log
 */
public record DumpedBatch(Map<String, Object> fields, boolean damaged) {

    public static DumpedBatch of(SegmentDump.Batch batch) {
        ByteBuffer header = batch.header();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("position", batch.position());
        fields.put("sizeBytes", batch.sizeBytes());
        if (hasPlausibleLength(batch)) {
            BatchCodec codec = BatchHeader.codec(header, 0);
            fields.put("baseOffset", batch.baseOffset());
            fields.put("lastOffset", batch.lastOffset());
            fields.put("records", batch.recordCount());
            fields.put("leaderEpoch", batch.leaderEpoch());
            fields.put("crc", "%08x".formatted(BatchHeader.crc(header, 0)));
            fields.put("codec", codec == null ? "unknown" : codec.lowerCaseName());
            fields.put("control", BatchHeader.isControl(header, 0));
            fields.put("maxTimestamp", time(BatchHeader.maxTimestamp(header, 0)));
            fields.put("producerId", BatchHeader.producerId(header, 0));
            fields.put("producerEpoch", BatchHeader.producerEpoch(header, 0));
            fields.put("baseSequence", BatchHeader.baseSequence(header, 0));
            fields.put("transactional", BatchHeader.isTransactional(header, 0));
        }
        if (batch.problem().isEmpty()) {
            putMarker(fields, header);
        }
        fields.put("status", batch.problem().orElse("ok"));
        return new DumpedBatch(fields, batch.problem().isPresent() && !isZero(header));
    }

    private static void putMarker(Map<String, Object> fields, ByteBuffer batch) {
        try {
            TransactionMarker marker = TransactionMarker.decode(batch, 0);
            if (marker != null) {
                fields.put("marker", marker.commit() ? "commit" : "abort");
                fields.put("coordinatorEpoch", marker.coordinatorEpoch());
                fields.put("deleteHorizon", time(TransactionMarker.deleteHorizonMillis(batch, 0)));
            }
        } catch (InvalidBatchException otherControlRecord) {
            fields.put("marker", "unknown");
        }
    }

    private static boolean hasPlausibleLength(SegmentDump.Batch batch) {
        long size = (long) batch.header().getInt(BatchHeader.LENGTH_AT) + BatchHeader.PREFIX_BYTES;
        return size >= BatchHeader.SIZE_BYTES && size == batch.sizeBytes();
    }

    /** Returns whether the header lies in preallocated space. */
    private static boolean isZero(ByteBuffer header) {
        ByteBuffer whole = header.duplicate().clear();
        return whole.mismatch(ByteBuffer.allocate(whole.remaining())) < 0;
    }

    private static String time(long millis) {
        return millis < 0 ? "none" : Instant.ofEpochMilli(millis).toString();
    }
}
