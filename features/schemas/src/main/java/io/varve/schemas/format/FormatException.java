// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.format;

/** A schema or a value is invalid or exceeds a limit. The message names the place and the cause. */
public final class FormatException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public FormatException(String message) {
        super(message, null, false, false);
    }
}
