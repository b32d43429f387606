// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** Another thread interrupted a blocking call by waking up or closing the consumer. */
public final class WakeupException extends VarveException {
    private static final long serialVersionUID = 1L;

    public WakeupException(ErrorDetails details) {
        super(details);
    }
}
