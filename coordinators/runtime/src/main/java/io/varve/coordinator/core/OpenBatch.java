// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records that are appended together, and the operations that wait for them. */
final class OpenBatch {
    private static final int INITIAL_BYTES = 1024;

    final long baseOffset;
    final BatchBuilder records;
    /** Each receives null when the records are committed, and otherwise the error. */
    final List<Consumer<io.varve.proto.v1.@Nullable Error>> waiting = new ArrayList<>();

    /** The timer changes of these operations, in order. */
    final List<Timers.Change> timers = new ArrayList<>();

    OpenBatch(long baseOffset, int maxBytes) {
        this.baseOffset = baseOffset;
        this.records = new BatchBuilder(BatchCodec.NONE, maxBytes, INITIAL_BYTES);
    }

    long endOffset() {
        return baseOffset + records.count();
    }

    boolean add(long nowMillis, Entry entry) {
        return records.tryAppend(nowMillis, entry.key(), entry.value(), List.of());
    }
}
