// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Whether bytes are the batch that must stand at their place: size, CRC, density (I9) and the epoch chain. Together they cover every byte (I22). */
final class BatchVerifier {
    private BatchVerifier() {}

    /** What is wrong with the batch at {@code at}, or null. */
    static @Nullable String problem(
            ByteBuffer b, int at, int available, int maxBatchBytes, long expectedOffset, EpochChain chain) {
        BatchCheck check = BatchCheck.check(b, at, available, maxBatchBytes);
        if (!check.isValid()) {
            return check.kind() + ": " + check.detail();
        }
        long baseOffset = BatchHeader.baseOffset(b, at);
        if (baseOffset != expectedOffset) {
            return "found a batch at offset " + baseOffset + ", expected " + expectedOffset;
        }
        int epoch = BatchHeader.partitionLeaderEpoch(b, at);
        if (!chain.matches(baseOffset, BatchHeader.nextOffset(b, at), epoch)) {
            return "batch [" + baseOffset + ", " + BatchHeader.nextOffset(b, at) + ") has leader epoch " + epoch
                    + ", which does not match the epoch chain " + chain;
        }
        return null;
    }
}
