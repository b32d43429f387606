// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The consumer group does not exist. */
public final class GroupIdNotFoundException extends VarveException {
    private static final long serialVersionUID = 1L;

    public GroupIdNotFoundException(ErrorDetails details) {
        super(details);
    }
}
