// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * The node does not support the request or the client's protocol version, or a library on the class path is too old for
 * the client.
 */
public final class UnsupportedVersionException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnsupportedVersionException(ErrorDetails details) {
        super(details);
    }
}
