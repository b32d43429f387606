// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The group's coordinator is still loading the group's state, for example after a failover. */
public final class CoordinatorLoadInProgressException extends VarveException {
    private static final long serialVersionUID = 1L;

    public CoordinatorLoadInProgressException(ErrorDetails details) {
        super(details);
    }
}
