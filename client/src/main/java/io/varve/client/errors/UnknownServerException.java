// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * An unexpected error occurred in a node or in the client. If it occurred in a node, the message has an id that also
 * appears in that node's log.
 */
public final class UnknownServerException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnknownServerException(ErrorDetails details) {
        super(details);
    }
}
