// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** Another static member with the same instance id is still in the group. */
public final class UnreleasedInstanceIdException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnreleasedInstanceIdException(ErrorDetails details) {
        super(details);
    }
}
