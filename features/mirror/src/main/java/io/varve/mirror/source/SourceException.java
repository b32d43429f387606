// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceFailure.Reason;

/** Carries a failure inside this package. Callers of the package get it as a value. */
final class SourceException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient SourceFailure failure;

    SourceException(Reason reason, String sentence) {
        this(new SourceFailure(reason, sentence));
    }

    SourceException(SourceFailure failure) {
        super(failure.message(), null, false, false);
        this.failure = failure;
    }

    SourceFailure failure() {
        return failure;
    }
}
