// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** A conditional append found records at or after the expected offset. Nothing was appended, and nothing will be. */
public final class OffsetMismatchException extends VarveException {
    private static final long serialVersionUID = 1L;

    public OffsetMismatchException(ErrorDetails details) {
        super(details);
    }

    /** Returns an end offset that the partition has reached, or -1 if the failure does not name one. */
    public long endOffset() {
        String text = metadata().getOrDefault("actual", "");
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : -1;
    }
}
