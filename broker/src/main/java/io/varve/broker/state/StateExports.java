// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import com.google.common.cache.CacheBuilder;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.ErrorReason;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Answers the links of other clusters that ask for this cluster's state (X26). <i>Thread-safe.</i> */
public final class StateExports {
    /** The tagged field of DescribeCluster that holds a {@link StatePage}. In the request, only its kind and its cursor are set. */
    public static final int TAG = 22_100;

    /** The kind whose entries name the other kinds. */
    public static final String KINDS = "";

    private final ClusterState state;

    private final BooleanSupplier isCutOff;

    /** A link asks every few seconds, so each client's reads of a kind are audited once an hour. */
    private final Map<String, Boolean> audited = CacheBuilder.newBuilder()
            .maximumSize(1_000)
            .expireAfterWrite(Duration.ofHours(1))
            .<String, Boolean>build()
            .asMap();

    public StateExports(ClusterState state, BooleanSupplier isCutOff) {
        this.state = state;

        this.isCutOff = isCutOff;
    }

    /** Returns the page that a request asks for. It throws a {@link BrokerException}, or its future fails. */
    public CompletableFuture<StatePage> read(Caller caller, byte[] request) {
        StatePage asked = parse(request);
        String name = asked.getKind();
        if (!name.equals(SchemaFloor.KIND)) { // R12: every link needs the highest id, which is no secret.
            caller.requireSuperUser("read the cluster state");
        }

        if (isCutOff.getAsBoolean()) { // X27: old metadata would make the link undo newer changes.
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "the node has lost contact with its cluster");
        }
        if (name.equals(KINDS)) {
            var names = StatePage.newBuilder();
            state.kinds().forEach(kind -> names.addEntriesBuilder().setKey(kind.name()));
            return CompletableFuture.completedFuture(names.build());
        }
        StateKind kind = state.kind(name)
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION, "this release has no such kind of state"));
        if (!name.equals(SchemaFloor.KIND) && audited.putIfAbsent(caller.who() + " " + name, true) == null) {
            caller.audit("requested the cluster state " + name);
        }
        return state.export(kind, asked.getNext());
    }

    private static StatePage parse(byte[] request) {
        try {
            return StatePage.parseFrom(request);
        } catch (InvalidProtocolBufferException e) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST, "the request for cluster state is malformed");
        }
    }
}
