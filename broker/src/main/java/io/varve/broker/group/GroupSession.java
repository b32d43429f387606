// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.group.GroupCoordinator;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.SessionRequest;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One member's stream of heartbeats to this node's coordinator. Its methods must be called one at a time. */
public final class GroupSession {

    private final LocalGroups local;
    private final InternalTopicCreator creator;
    private final Caller caller;
    private final Consumer<HeartbeatResponse> onHeartbeat;
    private final Consumer<Error> onEnd;
    private GroupCoordinator.@Nullable Session open;

    GroupSession(
            LocalGroups local,
            InternalTopicCreator creator,
            Caller caller,
            Consumer<HeartbeatResponse> onHeartbeat,
            Consumer<Error> onEnd) {
        this.local = local;
        this.creator = creator;
        this.caller = caller;
        this.onHeartbeat = onHeartbeat;
        this.onEnd = onEnd;
    }

    /** Every request is authorized, because ACLs and subscriptions change. A denial throws a {@link BrokerException}. */
    public void accept(SessionRequest request) {
        caller.authorize(request);
        if (open != null) {
            open.heartbeat(request.getHeartbeat());
            return;
        }
        String group = request.getHeartbeat().getGroup();
        Consumer<Error> end = error -> onEnd.accept(local.topic.withCoordinator(error, group));
        Error missing = creator.missing();
        Error refusal = missing == null ? local.topic.refusal(group) : missing;
        if (refusal != null) {
            end.accept(refusal);
        } else {
            open = local.coordinator.open(caller.asGroupClient(), request.getHeartbeat(), onHeartbeat, end);
        }
    }

    public void close() {
        if (open != null) {
            open.close();
        }
    }
}
