// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.netty.buffer.ByteBuf;
import io.varve.broker.queue.AcquiredRecords;
import io.varve.queue.core.Grant;
import io.varve.record.BatchHeader;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ShareFetchResponseData;

/** Lists acquired records in the groups in which a share consumer wants to acknowledge them. */
final class AcquiredRanges {
    private AcquiredRanges() {}

    /** @param batchSize a range ends with the first stored batch that gives it this many records; 0 or less divides no range */
    static List<ShareFetchResponseData.AcquiredRecords> of(AcquiredRecords acquired, int batchSize) {
        List<ShareFetchResponseData.AcquiredRecords> listed =
                new ArrayList<>(acquired.ranges().size());
        ByteBuf batches = acquired.batches();
        int at = batches.readerIndex();
        for (Grant.Range range : acquired.ranges()) {
            long first = range.firstOffset();
            while (batchSize > 0 && range.lastOffset() - first >= batchSize && at < batches.writerIndex()) {
                long baseOffset = batches.getLong(at + BatchHeader.BASE_OFFSET_AT);
                if (baseOffset > range.lastOffset()) {
                    break;
                }
                if (baseOffset - first >= batchSize) {
                    listed.add(encode(first, baseOffset - 1, range));
                    first = baseOffset;
                }
                at += BatchHeader.PREFIX_BYTES + batches.getInt(at + BatchHeader.LENGTH_AT);
            }
            listed.add(encode(first, range.lastOffset(), range));
        }
        return listed;
    }

    private static ShareFetchResponseData.AcquiredRecords encode(long first, long last, Grant.Range range) {
        return new ShareFetchResponseData.AcquiredRecords()
                .setFirstOffset(first)
                .setLastOffset(last)
                .setDeliveryCount((short) Math.min(range.deliveryCount(), Short.MAX_VALUE));
    }
}
