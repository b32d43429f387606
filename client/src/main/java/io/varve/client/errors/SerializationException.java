// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** A serde could not serialize or deserialize a key or value. */
public final class SerializationException extends VarveException {
    private static final long serialVersionUID = 1L;

    public SerializationException(ErrorDetails details) {
        super(details);
    }
}
