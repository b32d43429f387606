// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.proto.SecretFile;
import java.nio.file.Path;
import java.util.function.Supplier;

/** A password. {@link #toString} never reveals it. <i>Thread-safe.</i> */
public final class Secret {

    private final Supplier<String> text;

    private Secret(Supplier<String> text) {
        this.text = text;
    }

    /** Returns a secret with a fixed password. */
    public static Secret of(String password) {
        return new Secret(() -> password);
    }

    /**
     * Returns a secret whose password is the first line of a file. The file is read again for each authentication, so
     * the password can be rotated without a restart.
     *
     * @throws IllegalArgumentException if the file cannot be read now, or is empty
     */
    public static Secret file(Path file) {
        SecretFile.firstLine(file);
        return new Secret(() -> SecretFile.firstLine(file));
    }

    String reveal() {
        return text.get();
    }

    @Override
    public String toString() {
        return "(hidden)";
    }
}
