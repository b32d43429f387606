// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records that go to the log together, and who waits for that. */
final class OpenBatch {
    private static final int INITIAL_BYTES = 1024;

    final long baseOffset;
    final BatchBuilder records;
    final Set<String> groups = new HashSet<>();
    /** Each hears null when the records are committed, else why they are not. */
    final List<Consumer<io.varve.proto.v1.@Nullable Error>> waiting = new ArrayList<>();

    /** What its operations did to alarms, in their order. */
    final List<Alarms.Change> alarms = new ArrayList<>();

    OpenBatch(long baseOffset, int maxBytes) {
        this.baseOffset = baseOffset;
        this.records = new BatchBuilder(BatchCodec.NONE, maxBytes, INITIAL_BYTES);
    }

    long endOffset() {
        return baseOffset + records.count();
    }

    boolean add(long nowMillis, Entry entry) {
        if (!records.tryAppend(nowMillis, entry.key(), entry.value(), List.of())) {
            return false;
        }
        String group = entry.group();
        if (group != null) {
            groups.add(group);
        }
        return true;
    }
}
