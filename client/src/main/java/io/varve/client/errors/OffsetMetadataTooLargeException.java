// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The metadata string of a committed offset is too long. */
public final class OffsetMetadataTooLargeException extends VarveException {
    private static final long serialVersionUID = 1L;

    public OffsetMetadataTooLargeException(ErrorDetails details) {
        super(details);
    }
}
