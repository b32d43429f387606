// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The offset commit used an outdated member epoch, because the member's assignment has changed. */
public final class StaleMemberEpochException extends VarveException {
    private static final long serialVersionUID = 1L;

    public StaleMemberEpochException(ErrorDetails details) {
        super(details);
    }
}
