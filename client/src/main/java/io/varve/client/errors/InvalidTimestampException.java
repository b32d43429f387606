// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** A record's timestamp is outside the range that the topic accepts. */
public final class InvalidTimestampException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidTimestampException(ErrorDetails details) {
        super(details);
    }
}
