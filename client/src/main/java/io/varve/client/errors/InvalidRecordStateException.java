// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The worker no longer holds the record, because its lock has expired or the partition has another leader. */
public final class InvalidRecordStateException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidRecordStateException(ErrorDetails details) {
        super(details);
    }
}
