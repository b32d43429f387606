// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The group currently has no coordinator, or the coordinator could not store the change. */
public final class CoordinatorNotAvailableException extends VarveException {
    private static final long serialVersionUID = 1L;

    public CoordinatorNotAvailableException(ErrorDetails details) {
        super(details);
    }
}
