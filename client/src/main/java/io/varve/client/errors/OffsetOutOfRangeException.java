// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The offset is before the log start offset or beyond the end of the log. */
public final class OffsetOutOfRangeException extends VarveException {
    private static final long serialVersionUID = 1L;

    public OffsetOutOfRangeException(ErrorDetails details) {
        super(details);
    }
}
