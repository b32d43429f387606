// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.io.IOException;

/** A certificate or a key cannot be used: a sentence that names the file, and the way out. */
public final class TlsFileException extends IOException {

    private static final long serialVersionUID = 1L;

    private final String hint;

    TlsFileException(String message, String hint) {
        super(message);
        this.hint = hint;
    }

    TlsFileException(String message, String hint, Throwable cause) {
        super(message, cause);
        this.hint = hint;
    }

    public String hint() {
        return hint;
    }
}
