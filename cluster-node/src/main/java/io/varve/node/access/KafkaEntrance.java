// SPDX-License-Identifier: Apache-2.0
package io.varve.node.access;

import io.grpc.StatusRuntimeException;
import io.varve.kafka.port.Entrance;
import io.varve.kafka.port.Origin;
import io.varve.kafka.wire.Refusal;
import io.varve.metadata.Controller;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.access.Asker;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.MetadataError;
import io.varve.proto.ErrorReasons;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** The same users and rules for whoever speaks Kafka's protocol. <i>Thread-safe.</i> */
public final class KafkaEntrance implements Entrance {

    private final Passwords passwords;
    private final AccessControl control;
    private final Controller controller;
    private final Authenticator authenticator;

    public KafkaEntrance(
            Passwords passwords, AccessControl control, Controller controller, Authenticator authenticator) {
        this.passwords = passwords;
        this.control = control;
        this.controller = controller;
        this.authenticator = authenticator;
    }

    @Override
    public Permissions anonymous(Origin from) {
        return Rights.of(control, Proof.of(Asker.ANONYMOUS), from);
    }

    @Override
    public Permissions byCertificate(List<X509Certificate> chain, Origin from) {
        try {
            return Rights.of(control, authenticator.byCertificate(chain, from), from);
        } catch (StatusRuntimeException e) {
            throw new Refusal(ErrorReasons.fromThrowable(e).orElseThrow());
        }
    }

    @Override
    public Permissions byPassword(UserImage proven, Origin from) {
        return Rights.of(control, Proof.of(proven), from);
    }

    @Override
    public CompletableFuture<Optional<UserImage>> check(String name, String password, Origin from) {
        return passwords.check(name, password, from);
    }

    @Override
    public CompletableFuture<Void> failed(String name, Origin from, String why) {
        return passwords.failed(name, from, why);
    }

    @Override
    public CompletableFuture<Void> turn(String name, Origin from) {
        return passwords.turn(name, from);
    }

    @Override
    public UserImage challenge(String name, ScramMechanism mechanism) {
        return passwords.challenge(name, mechanism);
    }

    @Override
    public CompletableFuture<Void> change(Permissions by, CommandBody.OfSecurity what) {
        return controller.change(by.who().principal(), what).handle((done, failure) -> {
            if (failure == null) {
                control.audit().changed((Rights) by, what.toString());
                return done;
            }
            Throwable cause = failure.getCause() == null ? failure : failure.getCause();
            if (cause instanceof MetadataRejection refused) {
                MetadataError why = refused.error();
                throw new Refusal(
                        ErrorReasons.error(why.reason(), why.message(), why.hint(), refused.outcome(), Map.of()));
            }
            throw new CompletionException(cause);
        });
    }
}
