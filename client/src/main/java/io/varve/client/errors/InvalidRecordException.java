// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * A record or batch is invalid: for example, the batch is inconsistent, or a record for a compacted topic has no key.
 */
public final class InvalidRecordException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidRecordException(ErrorDetails details) {
        super(details);
    }
}
