// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;
import java.util.Optional;

/**
 * Selects the dead letters for {@link AdminQueues#redrive}. <i>Immutable.</i>
 *
 * @param since the time before which dead letters are skipped; they are kept, but later redrives do not return to them
 * @param fallbackTopic the topic that receives a copy of each dead letter whose original record is gone; if it is
 *     empty, a copy goes to the original's topic, unless another queue reads that, it is compacted, or the
 *     caller may not write to it
 * @param isPreview if true, the dead letters are only counted
 */
public record Redrive(String queue, Instant since, Optional<String> fallbackTopic, boolean isPreview) {
    /** Selects all dead letters of a queue that have not been redriven. */
    public static Redrive of(String queue) {
        return new Redrive(queue, Instant.EPOCH, Optional.empty(), false);
    }

    /** Returns a copy that skips the dead letters that were written before the given time. */
    public Redrive since(Instant time) {
        return new Redrive(queue, time, fallbackTopic, isPreview);
    }

    /** Returns a copy that produces a dead letter to the given topic if its original record is gone. */
    public Redrive fallbackTopic(String topic) {
        return new Redrive(queue, since, Optional.of(topic), isPreview);
    }

    /** Returns a copy that changes nothing, and reports what would happen. */
    public Redrive preview() {
        return new Redrive(queue, since, fallbackTopic, true);
    }
}
