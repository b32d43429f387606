// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.mirror.api.SourceFailure;

/** An expected reason why a step of the task cannot complete now. The step is repeated later. */
final class TaskFailure extends RuntimeException {
    /** The reason of a failure in this cluster. All others are the names of {@link SourceFailure.Reason}. */
    static final String LOCAL = "NODE_UNAVAILABLE";

    private static final long serialVersionUID = 1;

    final String reason;
    final String sentence;

    TaskFailure(String reason, String sentence) {
        super(sentence, null, false, false);
        this.reason = reason;
        this.sentence = sentence;
    }

    static TaskFailure of(String doing, SourceFailure failure) {
        return new TaskFailure(failure.reason().name(), "the link cannot " + doing + ": " + failure.message());
    }

    /** For a condition that is no fault of either cluster. */
    static TaskFailure blocked(String sentence) {
        return new TaskFailure("", sentence);
    }
}
