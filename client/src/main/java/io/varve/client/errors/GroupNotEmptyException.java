// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The consumer group has members, so it cannot be deleted and its committed offsets cannot be reset. */
public final class GroupNotEmptyException extends VarveException {
    private static final long serialVersionUID = 1L;

    public GroupNotEmptyException(ErrorDetails details) {
        super(details);
    }
}
