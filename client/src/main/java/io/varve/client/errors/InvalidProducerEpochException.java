// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The producer is fenced: the leader has seen a newer epoch of its producer id. */
public final class InvalidProducerEpochException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidProducerEpochException(ErrorDetails details) {
        super(details);
    }
}
