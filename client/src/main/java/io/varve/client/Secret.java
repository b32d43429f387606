// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.proto.SecretFile;
import java.nio.file.Path;
import java.util.function.Supplier;

/** A password. No text of it shows what it is. <i>Thread-safe.</i> */
public final class Secret {

    private final Supplier<String> text;

    private Secret(Supplier<String> text) {
        this.text = text;
    }

    public static Secret of(String password) {
        return new Secret(() -> password);
    }

    /**
     * The first line of a file, which is read again for each login: a new password needs no restart.
     *
     * @throws IllegalArgumentException if it cannot be read now, or is empty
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
