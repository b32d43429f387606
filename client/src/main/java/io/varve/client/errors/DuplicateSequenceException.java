// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The leader has already appended a batch with this sequence number. */
public final class DuplicateSequenceException extends VarveException {
    private static final long serialVersionUID = 1L;

    public DuplicateSequenceException(ErrorDetails details) {
        super(details);
    }
}
