// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The node is not the group's coordinator. The metadata key {@code coordinator} has the coordinator's node id. */
public final class NotCoordinatorException extends VarveException {
    private static final long serialVersionUID = 1L;

    public NotCoordinatorException(ErrorDetails details) {
        super(details);
    }
}
