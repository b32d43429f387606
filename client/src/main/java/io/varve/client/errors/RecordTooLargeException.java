// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * A record or batch exceeds the topic's {@code max.message.bytes}. The metadata keys {@code limit} and {@code actual}
 * have both sizes.
 */
public final class RecordTooLargeException extends VarveException {
    private static final long serialVersionUID = 1L;

    public RecordTooLargeException(ErrorDetails details) {
        super(details);
    }
}
