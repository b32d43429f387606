// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of one SCRAM conversation (RFC 5802). As with Kafka's clients a password is taken as it stands, without SASLprep, so
 * that one verifier fits both. <i>Not thread-safe.</i>
 */
public final class ScramClient {

    private static final Pattern CHALLENGE = Pattern.compile("r=([^,]+),s=([^,]+),i=(\\d{1,9})(,.*)?");
    private static final int LEAST_ITERATIONS = 4_096;

    private final String nonce;
    private final String first;
    private byte @Nullable [] expected;

    public ScramClient(String user, String nonce) {
        this.nonce = nonce;
        this.first = "n=" + user.replace("=", "=3D").replace(",", "=2C") + ",r=" + nonce;
    }

    public String firstMessage() {
        return "n,," + first;
    }

    /** @throws IllegalArgumentException if no node would ask this */
    public String finalMessage(String mechanism, String challenge, String password) {
        Matcher parts = CHALLENGE.matcher(challenge);
        if (!mechanism.matches("SCRAM-SHA-(256|512)")
                || !parts.matches()
                || !parts.group(1).startsWith(nonce)) {
            throw new IllegalArgumentException("the node's response is not a valid SCRAM challenge");
        }
        int iterations = Integer.parseInt(parts.group(3));
        if (iterations < LEAST_ITERATIONS || iterations > PasswordKeys.ITERATIONS) {
            throw new IllegalArgumentException(
                    "the node requests " + iterations + " SCRAM iterations, but the client accepts only "
                            + LEAST_ITERATIONS + " to " + PasswordKeys.ITERATIONS);
        }
        String hash = mechanism.substring("SCRAM-".length());
        byte[] salted = PasswordKeys.salted(
                hash, password.toCharArray(), Base64.getDecoder().decode(parts.group(2)), iterations);
        PasswordKeys keys = PasswordKeys.ofSalted(hash, salted);
        String last = "c=biws,r=" + parts.group(1);
        String said = first + "," + challenge + "," + last;
        byte[] proof = PasswordKeys.clientKey(hash, salted);
        byte[] signature = PasswordKeys.mac(hash, keys.stored(), said);
        for (int i = 0; i < proof.length; i++) {
            proof[i] ^= signature[i];
        }
        expected = ("v=" + Base64.getEncoder().encodeToString(PasswordKeys.mac(hash, keys.server(), said)))
                .getBytes(UTF_8);
        return last + ",p=" + Base64.getEncoder().encodeToString(proof);
    }

    /** Whether the node has proven that it knows the verifier. */
    public boolean isProof(byte[] message) {
        return expected != null && MessageDigest.isEqual(expected, message);
    }
}
