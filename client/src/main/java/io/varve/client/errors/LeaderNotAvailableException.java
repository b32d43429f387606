// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The partition currently has no leader. */
public final class LeaderNotAvailableException extends VarveException {
    private static final long serialVersionUID = 1L;

    public LeaderNotAvailableException(ErrorDetails details) {
        super(details);
    }
}
