// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** Another producer has started with the same transactional id. This producer can only be closed. */
public final class ProducerFencedException extends VarveException {
    private static final long serialVersionUID = 1L;

    public ProducerFencedException(ErrorDetails details) {
        super(details);
    }
}
