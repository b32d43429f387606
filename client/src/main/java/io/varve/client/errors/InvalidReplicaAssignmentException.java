// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The replica assignment is invalid. */
public final class InvalidReplicaAssignmentException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidReplicaAssignmentException(ErrorDetails details) {
        super(details);
    }
}
