// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The node that received the request is not the partition's leader. */
public final class NotLeaderOrFollowerException extends VarveException {
    private static final long serialVersionUID = 1L;

    public NotLeaderOrFollowerException(ErrorDetails details) {
        super(details);
    }
}
