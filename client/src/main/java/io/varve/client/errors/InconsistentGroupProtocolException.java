// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The group's members use a group protocol that is incompatible with this client's. */
public final class InconsistentGroupProtocolException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InconsistentGroupProtocolException(ErrorDetails details) {
        super(details);
    }
}
