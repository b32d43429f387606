// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Optional;
import java.util.function.BiFunction;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.jspecify.annotations.Nullable;

/**
 * The node's side of one SCRAM exchange (RFC 5802), for whichever protocol carries it. Kafka's classes parse the messages and compute
 * the signatures. *Not thread-safe.*
 */
public final class ScramProof {

    private static final int LONGEST_MESSAGE = 4 << 10;

    /** The first round trip, which the client's proof signs. */
    private record Challenge(ClientFirstMessage client, ServerFirstMessage server, Verifier verifier) {}

    private final ScramMechanism mechanism;
    private final BiFunction<String, ScramMechanism, UserImage> challenges;
    private final ScramFormatter formatter;
    private @Nullable UserImage claimed;
    private @Nullable Challenge challenge;
    private boolean asksForOtherIdentity;
    private boolean isOver;
    private boolean isProven;

    /** @param challenges see {@link io.varve.kafka.port.Entrance#challenge} */
    public ScramProof(ScramMechanism mechanism, BiFunction<String, ScramMechanism, UserImage> challenges) {
        this.mechanism = mechanism;
        this.challenges = challenges;
        try {
            this.formatter = new ScramFormatter(
                    org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(mechanism.word()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java does not know " + mechanism, e);
        }
    }

    public ScramMechanism mechanism() {
        return mechanism;
    }

    /** The answer to the client's next message; empty if the exchange has failed or is over. */
    public Optional<byte[]> next(byte[] message) {
        Optional<byte[]> reply = isOver || message.length > LONGEST_MESSAGE ? Optional.empty() : evaluate(message);
        isOver = isProven || reply.isEmpty();
        return reply;
    }

    private Optional<byte[]> evaluate(byte[] message) {
        try {
            return challenge == null
                    ? challenge(new ClientFirstMessage(message))
                    : verify(challenge, new ClientFinalMessage(message));
        } catch (SaslException | InvalidKeyException | RuntimeException e) {
            return Optional.empty(); // The exception quotes the message, so it is not logged.
        }
    }

    private Optional<byte[]> challenge(ClientFirstMessage first) {
        claimed = challenges.apply(ScramFormatter.username(first.saslName()), mechanism);
        asksForOtherIdentity =
                !first.authorizationId().isEmpty() && !first.authorizationId().equals(first.saslName());
        if (asksForOtherIdentity || first.extensions().tokenAuthenticated()) { // There are no delegation tokens.
            return Optional.empty();
        }
        Verifier verifier = claimed.verifier(mechanism).orElseThrow();
        ServerFirstMessage reply = new ServerFirstMessage(
                first.nonce(), formatter.secureRandomString(), verifier.salt().bytes(), verifier.iterations());
        challenge = new Challenge(first, reply, verifier);
        return Optional.of(reply.toBytes());
    }

    private Optional<byte[]> verify(Challenge first, ClientFinalMessage last) throws InvalidKeyException {
        if (!hasNonceOf(first, last)) {
            return Optional.empty();
        }
        byte[] storedKey = first.verifier().storedKey().bytes();
        byte[] signature = formatter.clientSignature(storedKey, first.client(), first.server(), last);
        if (!MessageDigest.isEqual(formatter.storedKey(signature, last.proof()), storedKey)) {
            return Optional.empty();
        }
        byte[] serverSignature =
                formatter.serverSignature(first.verifier().serverKey().bytes(), first.client(), first.server(), last);
        isProven = true;
        return Optional.of(new ServerFinalMessage(null, serverSignature).toBytes());
    }

    /**
     * Before version 2.6.1, librdkafka writes its own nonce a second time in front of the combined one. Exactly that form is accepted
     * too. It allows no replay: it still contains this exchange's random server nonce, and the proof signs both rounds.
     */
    private static boolean hasNonceOf(Challenge first, ClientFinalMessage last) {
        String combined = first.server().nonce();
        return last.nonce().equals(combined)
                || last.nonce().equals(first.client().nonce() + combined);
    }

    /** Who the client says it is; empty before it has. */
    public String claimed() {
        return claimed == null ? "" : claimed.name();
    }

    /** Whether the exchange failed because the client's authorization id is not its user name. */
    boolean asksForOtherIdentity() {
        return asksForOtherIdentity;
    }

    public Optional<UserImage> proven() {
        return isProven ? Optional.ofNullable(claimed) : Optional.empty();
    }
}
