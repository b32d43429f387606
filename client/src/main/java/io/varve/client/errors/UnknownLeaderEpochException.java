// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The leader epoch in the request is newer than the node's, so the node's metadata is stale. */
public final class UnknownLeaderEpochException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnknownLeaderEpochException(ErrorDetails details) {
        super(details);
    }
}
