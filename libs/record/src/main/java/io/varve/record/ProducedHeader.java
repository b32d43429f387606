// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;

/**
 * Rewrites the header of a produced batch into the one form that the log stores. Clients disagree about the fields that Kafka ignores or computes itself.
 * After this step replication, recovery and compaction see no such differences, and neither does a node of an earlier release.
 *
 * <p>A header that needs no change costs a few comparisons. <i>Thread-safe.</i>
 */
public final class ProducedHeader {
    /** A max timestamp within this distance of the node's clock is taken as the time of sending. */
    private static final long CURRENT_MILLIS = 60_000;

    /** Decompression runs on an event loop, so its work must stay in proportion to the bytes that the client sent. */
    private static final long COMPRESSION_RATIO_MAX = 128;

    private ProducedHeader() {}

    /**
     * Normalizes, in place, a batch that passed {@link BatchCheck#checkProduced}, and recomputes its CRC if anything changed.
     *
     * <ul>
     *   <li>A batch without a producer id gets -1 as id, epoch and sequence.
     *   <li>All attributes but the codec and the transactional flag are cleared: the topic decides the timestamp type.
     *   <li>An implausible max timestamp is computed from the records. If they have no timestamp, or are too large to decompress, it is {@code nowMillis},
     *       so that retention counts from their arrival.
     * </ul>
     *
     * @param verifyUnlessCurrent whether a plausible max timestamp of several records is also computed from the records unless it is close to {@code nowMillis}
     * @throws InvalidBatchException if the records had to be read and are malformed; the batch is then unchanged
     */
    public static void normalize(ByteBuffer b, int at, long nowMillis, boolean verifyUnlessCurrent) {
        boolean isTrusted = trustsMax(b, at, nowMillis, verifyUnlessCurrent);
        rewrite(b, at, isTrusted ? BatchHeader.maxTimestamp(b, at) : readMax(b, at, nowMillis));
    }

    /** Normalizes a batch without reading its records, whose newest timestamp {@link RecordCheck#check} has returned. */
    public static void normalize(ByteBuffer b, int at, long nowMillis, boolean verifyUnlessCurrent, long newest) {
        long computed = newest == BatchTimes.NO_TIMESTAMP ? nowMillis : newest;
        rewrite(b, at, trustsMax(b, at, nowMillis, verifyUnlessCurrent) ? BatchHeader.maxTimestamp(b, at) : computed);
    }

    private static void rewrite(ByteBuffer b, int at, long max) {
        short attributes =
                (short) (BatchHeader.attributes(b, at) & (BatchHeader.CODEC_MASK | BatchHeader.TRANSACTIONAL_BIT));
        boolean changed = max != BatchHeader.maxTimestamp(b, at) || attributes != BatchHeader.attributes(b, at);
        if (changed) {
            b.putLong(at + BatchHeader.MAX_TIMESTAMP_AT, max);
            b.putShort(at + BatchHeader.ATTRIBUTES_AT, attributes);
        }
        if (hasStrayProducerFields(b, at)) {
            BatchHeader.setProducer(
                    b, at, BatchHeader.NO_PRODUCER_ID, BatchHeader.NO_PRODUCER_EPOCH, BatchHeader.NO_SEQUENCE);
        } else if (changed) {
            b.putInt(at + BatchHeader.CRC_AT, BatchHeader.computeCrc(b, at));
        }
    }

    private static boolean hasStrayProducerFields(ByteBuffer b, int at) {
        long id = BatchHeader.producerId(b, at);
        return id < 0
                && (id != BatchHeader.NO_PRODUCER_ID
                        || BatchHeader.producerEpoch(b, at) != BatchHeader.NO_PRODUCER_EPOCH
                        || BatchHeader.baseSequence(b, at) != BatchHeader.NO_SEQUENCE);
    }

    private static boolean isPlausible(ByteBuffer b, int at) {
        return BatchHeader.timestampType(b, at) == TimestampType.CREATE_TIME && BatchTimes.hasPlausibleMax(b, at);
    }

    private static boolean trustsMax(ByteBuffer b, int at, long nowMillis, boolean verifyUnlessCurrent) {
        long stated = BatchHeader.maxTimestamp(b, at);
        boolean single = BatchHeader.recordCount(b, at) == 1 && stated == BatchHeader.baseTimestamp(b, at);
        return isPlausible(b, at) && (!verifyUnlessCurrent || single || Math.abs(stated - nowMillis) <= CURRENT_MILLIS);
    }

    private static long readMax(ByteBuffer b, int at, long nowMillis) {
        try {
            long limit =
                    Math.min(BatchTimes.DECOMPRESSED_BYTES_MAX, COMPRESSION_RATIO_MAX * BatchHeader.sizeInBytes(b, at));
            long newest = BatchTimes.newestOfRecords(b, at, (int) limit);
            return newest == BatchTimes.NO_TIMESTAMP ? nowMillis : newest;
        } catch (InvalidBatchException e) {
            if (e.kind() != BatchCheck.Kind.TOO_LARGE) {
                throw e;
            }
        } catch (CodecMissingException e) {
            // The batch is valid, and the node reports a missing codec when it starts.
        }
        return isPlausible(b, at)
                ? BatchHeader.maxTimestamp(b, at)
                : Math.max(nowMillis, BatchHeader.baseTimestamp(b, at));
    }
}
