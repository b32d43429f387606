// SPDX-License-Identifier: Apache-2.0
package io.varve.node.access;

import io.grpc.Context;
import io.varve.group.Caller;
import io.varve.kafka.port.Entrance.Permissions;
import io.varve.kafka.port.Origin;
import io.varve.metadata.access.AccessRules;
import io.varve.metadata.access.Asker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.Resource;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What one caller may do. <i>Thread-safe.</i> */
public final class Rights implements Permissions {

    /** What brings them to whoever handles a call. */
    public static final Context.Key<Rights> KEY = Context.key("varve-rights");

    /** Those of the node itself. */
    public static final Rights ALL = judged(new Asker(Asker.CLUSTER, ""));

    private final @Nullable AccessControl control; // null: everything
    private final Asker who;

    private final Proof proof;
    private final Origin from;
    private final String call;
    private volatile boolean isTaken; // volatile: a handler may answer on another thread

    private Rights(@Nullable AccessControl control, Proof proof, Origin from, String call) {
        this.control = control;
        this.who = new Asker(proof.principal(), from.host());
        this.proof = proof;
        this.from = from;
        this.call = call;
    }

    public static Rights of(AccessControl control, Proof proof, Origin from) {
        return new Rights(control, proof, from, "");
    }

    /** All, in the name of somebody whose request was judged before. */
    public static Rights judged(Asker who) {
        return new Rights(null, Proof.of(who.principal()), new Origin("", who.host()), "");
    }

    @Override
    public Rights during(String name) {
        return new Rights(control, proof, from, name);
    }

    /** The command with the name of whoever's call this thread handles, if it has none. */
    public static MetadataCommand signed(MetadataCommand command) {
        Rights rights = KEY.get();
        return rights == null || !command.principal().isEmpty() ? command : command.by(rights.who.principal());
    }

    /** Of the call being handled on this thread. */
    public static Rights current() {
        Rights rights = KEY.get();
        if (rights == null) {
            throw new IllegalStateException("this thread handles no call whose caller is known");
        }
        rights.isTaken = true;
        return rights;
    }

    /** Whether a handler has asked for them. */
    public boolean isTaken() {
        return isTaken;
    }

    Origin from() {
        return from;
    }

    String call() {
        return call;
    }

    @Override
    public int produced(long bytes) {
        return control == null ? 0 : control.produced(who.principal(), bytes);
    }

    @Override
    public int consumed(long bytes) {
        return control == null ? 0 : control.consumed(who.principal(), bytes);
    }

    @Override
    public Runnable watch(Consumer<String> end) {
        return control == null ? () -> {} : control.calls().watch(proof, end);
    }

    /** As groups know them. */
    public Caller asCaller(String clientId, InetAddress address) {
        return new Caller(clientId, address, who.principal(), this::getsByPattern);
    }

    @Override
    public Asker who() {
        return who;
    }

    /** Why not, for an answer; null if they may. */
    public @Nullable Error refusal(Operation operation, Resource resource, String name) {
        return may(operation, resource, name) ? null : error(operation, resource, name);
    }

    /** @throws io.grpc.StatusRuntimeException if they may not */
    public void require(Operation operation, Resource resource, String name) {
        Error refusal = refusal(operation, resource, name);
        if (refusal != null) {
            throw ErrorReasons.toStatus(refusal);
        }
    }

    @Override
    public boolean may(Operation operation, Resource resource, String name) {
        return control == null || control.passes(this, operation, resource, name);
    }

    @Override
    public boolean sees(Operation operation, Resource resource, String name) {
        return control == null || control.sees(who, operation, resource, name);
    }

    /** Whether an answer about everything tells them of this group. */
    public boolean seesGroup(String id) {
        return sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, id);
    }

    /** For a stream that does the same to topics again and again. */
    public Topics toTopics(Operation operation) {
        return new Topics(operation);
    }

    /** Remembers what was decided until a rule changes: a batch costs a comparison. <i>Not thread-safe.</i> */
    public final class Topics {

        private final Operation operation;
        private final Map<UUID, Optional<Error>> known = new HashMap<>();
        private @Nullable AccessRules seen;

        private Topics(Operation operation) {
            this.operation = operation;
        }

        /** Why not; null if they may, or if there is no such topic. */
        public @Nullable Error refusal(UUID topicId) {
            if (control == null) {
                return null;
            }
            AccessRules now = control.rules();
            if (now != seen) {
                seen = now;
                known.clear();
            }
            Optional<Error> decided = known.get(topicId);
            if (decided == null) {
                Optional<String> name = control.topicName(topicId);
                if (name.isEmpty()) {
                    return null;
                }
                decided = Optional.ofNullable(Rights.this.refusal(operation, Resource.RESOURCE_TOPIC, name.get()));
                known.put(topicId, decided);
            }
            return decided.orElse(null);
        }
    }

    private Error error(Operation operation, Resource resource, String name) {
        String subject = resource == Resource.RESOURCE_CLUSTER ? "the cluster" : Words.of(resource) + " " + name;
        String thing = resource == Resource.RESOURCE_CLUSTER ? "cluster" : Words.of(resource) + ":" + name;
        String user = who.principal().startsWith(Asker.USER)
                ? who.principal().substring(Asker.USER.length())
                : who.principal();
        return ErrorReasons.error(
                reason(resource),
                who.principal() + " may not " + Words.of(operation) + " " + subject,
                "varve acl allow " + user + " " + Words.of(operation) + " " + thing,
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of("principal", who.principal(), "operation", Words.of(operation), "resource", thing));
    }

    private static ErrorReason reason(Resource resource) {
        return switch (resource) {
            case RESOURCE_TOPIC -> ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED;
            case RESOURCE_GROUP -> ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED;
            case RESOURCE_TRANSACTIONAL_ID -> ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case RESOURCE_CLUSTER, RESOURCE_UNSPECIFIED, UNRECOGNIZED ->
                ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED;
        };
    }
}
