// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The leader epoch in the request is older than the node's, so the client's metadata is stale. */
public final class FencedLeaderEpochException extends VarveException {
    private static final long serialVersionUID = 1L;

    public FencedLeaderEpochException(ErrorDetails details) {
        super(details);
    }
}
