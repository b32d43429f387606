// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.record.BatchKeys;
import io.varve.record.KeyCondition;
import io.varve.record.KeyCursor;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keys of batches as a simulated leader sees them. Every topic has conditions, but only the writers of keys state any. */
public final class SimKeys {
    private static final BatchKeys.Target TARGET = new BatchKeys.Target("sim", "A".repeat(22), 0, 1);
    private static final byte PREFIX = '#';
    private static final int ONE_IN_UNREAD = 8;

    private SimKeys() {}

    public static byte[] key(int number) {
        return new byte[] {PREFIX, (byte) number};
    }

    public static List<RecordHeader> condition(long offset, int leaderEpoch) {
        return List.of(RecordHeader.of(
                KeyCondition.HEADER,
                new KeyCondition(TARGET.topic(), TARGET.topicId(), 0, offset, leaderEpoch).toString()));
    }

    /** The records of other clients count as those of some other key. The keys of some batches are not read, as before the config is set (T33). */
    public static @Nullable BatchKeys of(ByteBuffer batch, long batchId) {
        ByteBuffer own = batch.slice();
        KeyCursor first = KeyCursor.of(own, 0, BatchCheck.READABLE_BYTES);
        if (first.next() && first.keyLength() == 2 && first.memory().get(first.keyAt()) == PREFIX) {
            BatchKeys keys = BatchKeys.of(own, TARGET);
            return keys.conditions().isEmpty() && batchId % 2 == 0 ? null : keys;
        }
        int[] hashes = new int[BatchHeader.recordCount(own, 0)];
        Arrays.fill(hashes, Long.hashCode(batchId));
        return batchId % ONE_IN_UNREAD == 0 ? null : new BatchKeys(hashes, List.of());
    }
}
