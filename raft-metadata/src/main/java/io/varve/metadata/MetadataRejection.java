// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.image.MetadataError;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;

/** The failure of a whole metadata call. It has no stack trace, because it describes the request or the cluster's state, not a bug. */
public final class MetadataRejection extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient MetadataError error;
    private final Outcome outcome;

    public MetadataRejection(MetadataError error, Outcome outcome) {
        super(error.toString(), null, false, false);
        this.error = error;
        this.outcome = outcome;
    }

    public static MetadataRejection notApplied(ErrorReason reason, String message) {
        return new MetadataRejection(MetadataError.of(reason, message), Outcome.OUTCOME_NOT_APPLIED);
    }

    public static MetadataRejection indeterminate(ErrorReason reason, String message) {
        return new MetadataRejection(MetadataError.of(reason, message), Outcome.OUTCOME_INDETERMINATE);
    }

    public MetadataError error() {
        return error;
    }

    public ErrorReason reason() {
        return error.reason();
    }

    /** Returns whether the command may have been applied, or may still be applied later. */
    public Outcome outcome() {
        return outcome;
    }
}
