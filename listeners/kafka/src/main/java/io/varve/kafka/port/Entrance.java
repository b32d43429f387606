// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.port;

import io.varve.metadata.access.Asker;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.CommandBody;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Who comes in, and what they may do. *Thread-safe.* */
public interface Entrance {

    /** The reason for a failed login that does not reveal whether the user exists. */
    String WRONG_PASSWORD = "wrong name or password";

    Permissions anonymous(Origin from);

    /** @throws Refusal if it is not believed */
    Permissions byCertificate(List<X509Certificate> chain, Origin from);

    /** @param proven as they were when their password was checked */
    Permissions byPassword(UserImage proven, Origin from);

    /** The user if the password is right; fails while too many ask. */
    CompletableFuture<Optional<UserImage>> check(String name, String password, Origin from);

    /** Audits and counts a login that failed outside {@link #check}. Completes when the throttle allows the response. */
    CompletableFuture<Void> failed(String name, Origin from, String why);

    /** Completes when this name may hear from this address how a login goes: later, after many failures. */
    CompletableFuture<Void> turn(String name, Origin from);

    /** The user with a verifier of this mechanism; where there is none, one that looks alike and that no password fits. */
    UserImage challenge(String name, ScramMechanism mechanism);

    /** Changes users or rules, as far as the cluster lets this caller; fails with a {@link Refusal}. */
    CompletableFuture<Void> change(Permissions by, CommandBody.OfSecurity what);

    /** Of one caller. *Thread-safe.* */
    interface Permissions {

        Asker who();

        /** Whether they may; it is noted if they may not. */
        boolean may(Operation operation, Resource resource, String name);

        /** The same for an answer that leaves out the rest. */
        boolean sees(Operation operation, Resource resource, String name);

        /** Whether an answer about everything tells them of this topic. */
        default boolean seesTopic(String name) {
            return sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, name);
        }

        /** Whether a pattern gives them this topic. While rules are only observed it does, and is noted. */
        default boolean getsByPattern(String topic) {
            return sees(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic)
                    && may(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
        }

        /** The same, with this name of a request in the audit log. */
        Permissions during(String call);

        /** Counts against their quota; returns the milliseconds that they have to wait. */
        int produced(long bytes);

        /** As {@link #produced}. */
        int consumed(long bytes);

        /**
         * Returns what ends the watch.
         *
         * @param end hears why, once and on any thread, when their password or certificate is void
         */
        Runnable watch(Consumer<String> end);
    }
}
