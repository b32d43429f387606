// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.SecretBytes;
import io.varve.transport.PasswordKeys;
import java.security.SecureRandom;

/** Random secrets and MACs. <i>Thread-safe.</i> */
public final class Secrets {

    private static final int BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final SecretBytes OF_THIS_PROCESS = draw();

    private Secrets() {}

    public static SecretBytes draw() {
        byte[] random = new byte[BYTES];
        RANDOM.nextBytes(random);
        return SecretBytes.of(random);
    }

    /** A MAC under a key that lasts as long as this process. */
    static SecretBytes code(String text) {
        return code(OF_THIS_PROCESS, text);
    }

    static SecretBytes code(SecretBytes key, String text) {
        return SecretBytes.of(PasswordKeys.mac("SHA-256", key.bytes(), text));
    }
}
