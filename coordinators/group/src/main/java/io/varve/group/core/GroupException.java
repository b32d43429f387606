// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;

/** An operation that was refused, and changed nothing. */
public final class GroupException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Error error;

    public GroupException(Error error) {
        super(error.getMessage(), null, false, false);
        this.error = error;
    }

    public GroupException(ErrorReason reason, String message) {
        this(ErrorReasons.error(reason, message));
    }

    public Error error() {
        return error;
    }
}
