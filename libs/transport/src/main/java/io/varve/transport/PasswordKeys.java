// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * What SCRAM makes of a password (RFC 5802): whoever keeps these keys can check it, and does not know it.
 *
 * @param stored what a proof is checked against
 * @param server what the one who checks proves itself with
 */
public record PasswordKeys(byte[] stored, byte[] server) {

    /** How often Varve's own tools hash a password: the most that Kafka's take. */
    public static final int ITERATIONS = 16_384;

    public static final int SALT_BYTES = 32;

    /** @param hash {@code SHA-256} or {@code SHA-512} */
    public static PasswordKeys of(String hash, char[] password, byte[] salt, int iterations) {
        return ofSalted(hash, salted(hash, password, salt, iterations));
    }

    /** The same of a password that somebody else has salted and hashed. */
    public static PasswordKeys ofSalted(String hash, byte[] salted) {
        try {
            return new PasswordKeys(
                    MessageDigest.getInstance(hash).digest(clientKey(hash, salted)), mac(hash, salted, "Server Key"));
        } catch (GeneralSecurityException e) {
            throw unknown(hash, e);
        }
    }

    /** Takes milliseconds, by design. */
    public static byte[] salted(String hash, char[] password, byte[] salt, int iterations) {
        try {
            int bits = MessageDigest.getInstance(hash).getDigestLength() * Byte.SIZE;
            return SecretKeyFactory.getInstance("PBKDF2With" + macName(hash))
                    .generateSecret(new PBEKeySpec(password, salt, iterations, bits))
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw unknown(hash, e);
        }
    }

    /** What only those have who know the password. */
    public static byte[] clientKey(String hash, byte[] salted) {
        return mac(hash, salted, "Client Key");
    }

    public static byte[] mac(String hash, byte[] key, String text) {
        try {
            Mac mac = Mac.getInstance(macName(hash));
            mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
            return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw unknown(hash, e);
        }
    }

    private static String macName(String hash) {
        return "Hmac" + hash.replace("-", "");
    }

    private static IllegalStateException unknown(String hash, GeneralSecurityException cause) {
        return new IllegalStateException("this JVM does not support " + hash, cause);
    }
}
