// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * The log was truncated by an unclean leader election, so the records before the consumer's position are no longer the
 * ones that it read.
 */
public final class LogTruncationException extends VarveException {
    private static final long serialVersionUID = 1L;

    public LogTruncationException(ErrorDetails details) {
        super(details);
    }
}
