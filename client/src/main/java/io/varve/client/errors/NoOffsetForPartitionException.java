// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * A partition has neither a position nor a committed offset. Seek to a position, or set
 * {@link io.varve.client.ConsumerBuilder#startFrom}.
 */
public final class NoOffsetForPartitionException extends VarveException {
    private static final long serialVersionUID = 1L;

    public NoOffsetForPartitionException(ErrorDetails details) {
        super(details);
    }
}
