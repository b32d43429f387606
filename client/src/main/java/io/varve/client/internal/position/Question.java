// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.position;

import io.varve.client.ErrorDetails;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A request that one partition waits for. Its outcome is ignored if the partition has moved on meanwhile. <i>Confined to the reader's thread.</i> */
public final class Question {
    private final PartitionPosition asker;
    private final Start start;

    Question(PartitionPosition asker, Start start) {
        this.asker = asker;
        this.start = start;
    }

    public TopicPartition partition() {
        return asker.partition();
    }

    /** Returns what {@link ReaderPort#lookUp} is to find. */
    public Start start() {
        return start;
    }

    public void answer(@Nullable Position found, long now) {
        asker.answered(this, found, now);
    }

    /**
     * Has the question asked again after a pause.
     *
     * @param thrown what the next poll throws; null to retry silently
     */
    public void failed(@Nullable ErrorDetails thrown, long now) {
        asker.unanswered(this, thrown, now);
    }
}
