// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** Another consumer with the same instance id has replaced this static member. */
public final class FencedInstanceIdException extends VarveException {
    private static final long serialVersionUID = 1L;

    public FencedInstanceIdException(ErrorDetails details) {
        super(details);
    }
}
