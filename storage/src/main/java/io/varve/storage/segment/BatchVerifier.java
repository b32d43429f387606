// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Verifies a stored batch: its size, its CRC, its base offset (I9) and its leader epoch. Together, these checks cover every byte (I22). */
public final class BatchVerifier {
    private BatchVerifier() {}

    /** Returns what is wrong with the batch at index {@code at}, or null if it is valid. */
    public static @Nullable String problem(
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
