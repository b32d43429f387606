// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import java.util.Arrays;
import java.util.Optional;

/** The supported SCRAM mechanisms (RFC 5802, RFC 7677). */
public enum ScramMechanism {
    SHA_256("SCRAM-SHA-256", "SHA-256", 32),
    SHA_512("SCRAM-SHA-512", "SHA-512", 64);

    private final String word;
    private final String digest;
    private final int keyLength;

    ScramMechanism(String word, String digest, int keyLength) {
        this.word = word;
        this.digest = digest;
        this.keyLength = keyLength;
    }

    /** Returns the SASL name of the mechanism. */
    public String word() {
        return word;
    }

    /** Returns the JCA name of the hash function. */
    public String digest() {
        return digest;
    }

    /** Returns the key length in bytes. */
    public int keyLength() {
        return keyLength;
    }

    public static Optional<ScramMechanism> of(String word) {
        return Arrays.stream(values()).filter(m -> m.word.equals(word)).findFirst();
    }
}
