// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.Hidden;
import io.varve.transport.PasswordKeys;
import java.security.SecureRandom;

/** Random secrets and MACs. <i>Thread-safe.</i> */
public final class Secrets {

    private static final int BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Hidden OF_THIS_PROCESS = draw();

    private Secrets() {}

    public static Hidden draw() {
        byte[] random = new byte[BYTES];
        RANDOM.nextBytes(random);
        return Hidden.of(random);
    }

    /** A MAC under a key that lasts as long as this process. */
    static Hidden code(String text) {
        return code(OF_THIS_PROCESS, text);
    }

    static Hidden code(Hidden key, String text) {
        return Hidden.of(PasswordKeys.mac("SHA-256", key.bytes(), text));
    }
}
