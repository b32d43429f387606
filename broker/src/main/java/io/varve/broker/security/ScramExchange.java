// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import io.varve.transport.PasswordKeys;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The node's side of one SCRAM login (RFC 5802), for any protocol that carries it. <i>Not thread-safe.</i> */
public final class ScramExchange {
    private static final int MESSAGE_BYTES_MAX = 4 << 10;
    private static final Pattern CLIENT_FIRST = Pattern.compile(
            "[ny],(?:a=(?<identity>[^,]+))?,(?<bare>n=(?<name>[^,]+),r=(?<nonce>[!-~&&[^,]]+)(?<extensions>,.*)?)");
    private static final Pattern CLIENT_FINAL =
            Pattern.compile("(?<signed>c=[^,]+,r=(?<nonce>[^,]+)(?:,.*)?),p=(?<proof>[^,]+)");

    /** @param caller the authenticated client, in the last reply only */
    public record Reply(byte[] message, @Nullable Caller caller) {}

    /** @param signed the first round trip, which the client's proof covers */
    private record Challenge(UserImage user, Verifier verifier, String clientNonce, String nonce, String signed) {}

    private final Authentication authentication;
    private final Passwords passwords;
    private final ScramMechanism mechanism;
    private final Origin origin;
    private @Nullable String name;
    private @Nullable Challenge challenge;
    private boolean isOver;

    /** @param name the user that the client must log in as; null for any */
    ScramExchange(
            Authentication authentication,
            Passwords passwords,
            ScramMechanism mechanism,
            @Nullable String name,
            Origin origin) {
        this.authentication = authentication;
        this.passwords = passwords;
        this.mechanism = mechanism;
        this.name = name;
        this.origin = origin;
    }

    public ScramMechanism mechanism() {
        return mechanism;
    }

    /** Answers the client's next message when the login throttle allows it, or fails with a {@link BrokerException}. */
    public CompletableFuture<Reply> next(byte[] message) {
        if (isOver || message.length > MESSAGE_BYTES_MAX) {
            return fail(Authentication.WRONG_PASSWORD);
        }
        String text = new String(message, StandardCharsets.UTF_8);
        return challenge == null
                ? challenge(CLIENT_FIRST.matcher(text))
                : verify(challenge, CLIENT_FINAL.matcher(text));
    }

    private CompletableFuture<Reply> challenge(Matcher first) {
        if (!first.matches()) {
            return fail(Authentication.WRONG_PASSWORD);
        }
        String claimed = first.group("name").replace("=2C", ",").replace("=3D", "=");
        name = name == null ? claimed : name;
        if (first.group("identity") != null && !first.group("identity").equals(first.group("name"))) {
            return fail(Authentication.OTHER_IDENTITY);
        }
        boolean usesDelegationToken = String.valueOf(first.group("extensions")).contains(",tokenauth=true");
        if (usesDelegationToken || !claimed.equals(name)) {
            return fail(Authentication.WRONG_PASSWORD);
        }
        UserImage user = passwords.challenge(claimed, mechanism);
        Verifier verifier = user.verifier(mechanism).orElseThrow();
        String nonce =
                first.group("nonce") + HexFormat.of().formatHex(Secrets.draw().bytes());
        String reply = "r=" + nonce + ",s="
                + Base64.getEncoder().encodeToString(verifier.salt().bytes()) + ",i=" + verifier.iterations();
        challenge = new Challenge(user, verifier, first.group("nonce"), nonce, first.group("bare") + "," + reply);
        return reply(claimed, reply, null);
    }

    private CompletableFuture<Reply> verify(Challenge first, Matcher last) {
        isOver = true;
        if (!last.matches() || !hasNonceOf(first, last.group("nonce"))) {
            return fail(Authentication.WRONG_PASSWORD);
        }
        String signed = first.signed() + "," + last.group("signed");
        if (!isProof(last.group("proof"), first.verifier().storedKey().bytes(), signed)) {
            return fail(Authentication.WRONG_PASSWORD);
        }
        byte[] signature = PasswordKeys.mac(
                mechanism.digest(), first.verifier().serverKey().bytes(), signed);
        return reply(
                first.user().name(),
                "v=" + Base64.getEncoder().encodeToString(signature),
                authentication.verified(first.user(), origin));
    }

    private boolean isProof(String proof, byte[] storedKey, String signed) {
        try {
            byte[] clientKey = Base64.getDecoder().decode(proof);
            byte[] signature = PasswordKeys.mac(mechanism.digest(), storedKey, signed);
            for (int i = 0; i < Math.min(clientKey.length, signature.length); i++) {
                clientKey[i] ^= signature[i];
            }
            return MessageDigest.isEqual(
                    MessageDigest.getInstance(mechanism.digest()).digest(clientKey), storedKey);
        } catch (IllegalArgumentException | NoSuchAlgorithmException e) {
            return false;
        }
    }

    /**
     * Before version 2.6.1, librdkafka writes its own nonce a second time in front of the combined one. Exactly that form is accepted
     * too. It allows no replay: it still contains this exchange's random server nonce, and the proof signs both rounds.
     */
    private static boolean hasNonceOf(Challenge first, String nonce) {
        return nonce.equals(first.nonce()) || nonce.equals(first.clientNonce() + first.nonce());
    }

    private CompletableFuture<Reply> reply(String user, String message, @Nullable Caller caller) {
        return passwords
                .turn(user, origin)
                .thenApply(due -> new Reply(message.getBytes(StandardCharsets.UTF_8), caller));
    }

    private CompletableFuture<Reply> fail(String why) {
        isOver = true;
        return authentication.failed(name == null ? "" : name, origin, why);
    }
}
