// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** A record batch is malformed, or its checksum does not match. */
public final class CorruptRecordException extends VarveException {
    private static final long serialVersionUID = 1L;

    public CorruptRecordException(ErrorDetails details) {
        super(details);
    }
}
