// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** A key may have changed since its writer read it. The conditional records were not appended, and never will be. */
public final class KeyConflictException extends VarveException {
    private static final long serialVersionUID = 1L;

    public KeyConflictException(ErrorDetails details) {
        super(details);
    }

    /** Returns the offset up to which the writer must read before it tries again, or -1 if the failure does not name one. */
    public long readOffset() {
        String text = metadata().getOrDefault("readOffset", "");
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : -1;
    }
}
