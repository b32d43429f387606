// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.v1.ErrorReason;
import org.junit.jupiter.api.AfterEach;

/** Starts one core for each test, and checks at its end that no batch and no budget is held. */
abstract class CoreFixture {
    static final QueueSettings.Mode ORDERED = new QueueSettings.Mode(false, false, true, false);

    int deliveryLimit;
    int maxLocks = 10_000;
    int maxPending = 100_000;
    QueueSettings.Backoff backoff = QueueSettings.Backoff.NONE;
    String deadLetterTopic;
    QueueSettings.Mode mode = QueueSettings.Mode.PLAIN;

    CoreHarness queue;

    /** Starts the core with the settings above, and returns its first worker. */
    CoreHarness.TestWorker start() {
        queue = new CoreHarness(new QueueSettings(
                CoreHarness.LOCK_MILLIS, deliveryLimit, maxLocks, maxPending, backoff, deadLetterTopic, mode));
        return queue.worker();
    }

    CoreHarness.TestWorker failOver() {
        queue.failOver();
        return queue.worker();
    }

    static ErrorReason reason(CoreHarness.Answer answer) {
        return answer.errors.get(0).getReason();
    }

    @AfterEach
    void assertNothingIsHeld() {
        queue.assertNothingIsHeld();
    }
}
