// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The node does not support the compression codec. */
public final class UnsupportedCompressionTypeException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnsupportedCompressionTypeException(ErrorDetails details) {
        super(details);
    }
}
