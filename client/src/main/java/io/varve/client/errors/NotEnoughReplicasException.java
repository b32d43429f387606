// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The ISR is smaller than {@code min.insync.replicas}, so the leader did not append the records. */
public final class NotEnoughReplicasException extends VarveException {
    private static final long serialVersionUID = 1L;

    public NotEnoughReplicasException(ErrorDetails details) {
        super(details);
    }
}
