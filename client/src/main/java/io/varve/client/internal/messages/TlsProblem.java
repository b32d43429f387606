// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.transport.TlsFileException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/** What is wrong with a certificate or a key that exists, and how to correct it. <i>Immutable.</i> */
public record TlsProblem(String message, String hint) {
    /** Returns empty if the failure has another cause, such as a missing file. */
    public static Optional<TlsProblem> of(IllegalArgumentException failure) {
        return failure.getCause() instanceof TlsFileException file && !(file.getCause() instanceof NoSuchFileException)
                ? Optional.of(new TlsProblem(String.valueOf(file.getMessage()), file.hint()))
                : Optional.empty();
    }
}
