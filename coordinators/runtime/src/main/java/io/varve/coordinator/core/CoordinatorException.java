// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;

/** An operation failed with this error. An operation that throws it must not have changed the state machine. */
public final class CoordinatorException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Error error;

    public CoordinatorException(Error error) {
        super(error.getMessage(), null, false, false);
        this.error = error;
    }

    public CoordinatorException(ErrorReason reason, String message) {
        this(ErrorReasons.error(reason, message));
    }

    public Error error() {
        return error;
    }
}
