// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.kafka.port.Entrance;
import io.varve.kafka.port.Origin;
import io.varve.metadata.access.Asker;
import io.varve.metadata.access.Hidden;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.command.CommandBody;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.transport.PasswordKeys;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** Every user has the password {@link #PASSWORD} and all permissions. */
final class TestEntrance implements Entrance {
    static final String PASSWORD = "secret";

    /** A node that always has room for produced records. */
    static final KafkaConnection.Room ROOM = new KafkaConnection.Room() {
        @Override
        public boolean isThere() {
            return true;
        }

        @Override
        public void whenThere(Runnable event) {
            event.run();
        }
    };

    private static final int ITERATIONS = 16;

    /** The user name and reason of each failed login. */
    final List<String> audit = new CopyOnWriteArrayList<>();

    /** Responses to logins wait for this. */
    volatile CompletableFuture<Void> throttle = CompletableFuture.completedFuture(null);

    @Override
    public Permissions anonymous(Origin from) {
        return new All(Asker.ANONYMOUS);
    }

    @Override
    public Permissions byCertificate(List<X509Certificate> chain, Origin from) {
        return anonymous(from);
    }

    @Override
    public Permissions byPassword(UserImage proven, Origin from) {
        return new All(Asker.USER + proven.name());
    }

    @Override
    public CompletableFuture<Optional<UserImage>> check(String name, String password, Origin from) {
        return password.equals(PASSWORD)
                ? throttle.thenApply(now -> Optional.of(challenge(name, ScramMechanism.SHA_256)))
                : failed(name, from, WRONG_PASSWORD).thenApply(now -> Optional.empty());
    }

    @Override
    public CompletableFuture<Void> failed(String name, Origin from, String why) {
        audit.add(name + ": " + why);
        return throttle;
    }

    @Override
    public CompletableFuture<Void> turn(String name, Origin from) {
        return throttle;
    }

    @Override
    public UserImage challenge(String name, ScramMechanism mechanism) {
        byte[] salt = {1, 2, 3};
        PasswordKeys keys = PasswordKeys.of(mechanism.digest(), PASSWORD.toCharArray(), salt, ITERATIONS);
        Verifier verifier = new Verifier(
                mechanism, Hidden.of(salt), ITERATIONS, Hidden.of(keys.stored()), Hidden.of(keys.server()));
        return new UserImage(name, false, List.of(verifier), 0);
    }

    @Override
    public CompletableFuture<Void> change(Permissions by, CommandBody.OfSecurity what) {
        return CompletableFuture.completedFuture(null);
    }

    private record All(String principal) implements Permissions {
        @Override
        public Asker who() {
            return new Asker(principal, "");
        }

        @Override
        public boolean may(Operation operation, Resource resource, String name) {
            return true;
        }

        @Override
        public boolean sees(Operation operation, Resource resource, String name) {
            return true;
        }

        @Override
        public Permissions during(String call) {
            return this;
        }

        @Override
        public int produced(long bytes) {
            return 0;
        }

        @Override
        public int consumed(long bytes) {
            return 0;
        }

        @Override
        public Runnable watch(Consumer<String> end) {
            return () -> {};
        }
    }
}
