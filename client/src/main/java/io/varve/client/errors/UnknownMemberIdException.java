// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * The consumer is no longer a member of its group, for example because its session timed out or it was removed. The
 * next poll rejoins the group.
 */
public final class UnknownMemberIdException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnknownMemberIdException(ErrorDetails details) {
        super(details);
    }
}
