// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.jspecify.annotations.Nullable;

/** The node's side of one SCRAM conversation, by Kafka's code, for whichever protocol carries it. *Not thread-safe.* */
public final class ScramProof {

    private static final int LONGEST_MESSAGE = 4 << 10;

    private final ScramMechanism mechanism;
    private final BiFunction<String, ScramMechanism, UserImage> challenges;
    private final ScramSaslServer server;
    private @Nullable UserImage claimed;

    /** @param challenges see {@link io.varve.kafka.port.Entrance#challenge} */
    public ScramProof(ScramMechanism mechanism, BiFunction<String, ScramMechanism, UserImage> challenges) {
        this.mechanism = mechanism;
        this.challenges = challenges;
        try {
            this.server = new ScramSaslServer(
                    org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(mechanism.word()),
                    Map.of(),
                    this::lookUp);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java does not know " + mechanism, e);
        }
    }

    private void lookUp(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof NameCallback who) {
                claimed = challenges.apply(who.getDefaultName(), mechanism);
            } else if (callback instanceof ScramCredentialCallback what && claimed != null) {
                Verifier v = claimed.verifier(mechanism).orElseThrow();
                what.scramCredential(new ScramCredential(
                        v.salt().bytes(), v.storedKey().bytes(), v.serverKey().bytes(), v.iterations()));
            }
        }
    }

    public ScramMechanism mechanism() {
        return mechanism;
    }

    /** The answer to the client's next message; empty if it has failed. */
    public Optional<byte[]> next(byte[] message) {
        try {
            return message.length > LONGEST_MESSAGE ? Optional.empty() : Optional.of(server.evaluateResponse(message));
        } catch (SaslException | RuntimeException e) {
            return Optional.empty(); // what it says has a part of the message in it
        }
    }

    /** Who the client says it is; empty before it has. */
    public String claimed() {
        return claimed == null ? "" : claimed.name();
    }

    public Optional<UserImage> proven() {
        return server.isComplete() ? Optional.ofNullable(claimed) : Optional.empty();
    }
}
