// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * The leader appended the records, but the ISR then shrank below {@code min.insync.replicas}. The records may or may
 * not be committed later.
 */
public final class NotEnoughReplicasAfterAppendException extends VarveException {
    private static final long serialVersionUID = 1L;

    public NotEnoughReplicasAfterAppendException(ErrorDetails details) {
        super(details);
    }
}
