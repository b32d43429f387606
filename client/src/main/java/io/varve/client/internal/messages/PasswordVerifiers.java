// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.PasswordVerifier;
import io.varve.transport.PasswordKeys;
import java.security.SecureRandom;
import java.util.List;

/** Derives what a cluster stores instead of a password, so that no node receives the password itself. */
public final class PasswordVerifiers {
    private PasswordVerifiers() {}

    /** Returns one verifier for each SCRAM mechanism. */
    public static List<PasswordVerifier> of(char[] password) {
        return List.of(verifier("SHA-256", password), verifier("SHA-512", password));
    }

    private static PasswordVerifier verifier(String hash, char[] password) {
        byte[] salt = new byte[PasswordKeys.SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        PasswordKeys keys = PasswordKeys.of(hash, password, salt, PasswordKeys.ITERATIONS);
        return PasswordVerifier.newBuilder()
                .setMechanism("SCRAM-" + hash)
                .setSalt(ByteString.copyFrom(salt))
                .setIterations(PasswordKeys.ITERATIONS)
                .setStoredKey(ByteString.copyFrom(keys.stored()))
                .setServerKey(ByteString.copyFrom(keys.server()))
                .build();
    }
}
