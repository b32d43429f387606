// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceFailure.Reason;

/** Carries a failure inside this package. Callers of the package get it as a value. */
final class SourceException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Reason reason;
    private final String sentence;

    SourceException(Reason reason, String sentence) {
        super(sentence, null, false, false);
        this.reason = reason;
        this.sentence = sentence;
    }

    SourceException(SourceFailure failure) {
        this(failure.reason(), failure.message());
    }

    SourceFailure failure() {
        return new SourceFailure(reason, sentence);
    }
}
