// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.simulation.check.GroupEvents;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeErrors;
import io.varve.simulation.client.NodeFront;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What one connection asks of the groups of a node; the session of a member lasts as long as the connection. */
final class GroupVisit {
    private final NodeGroups groups;
    private final GroupCoordinator coordinator;
    private final GroupEvents events;
    private GroupCoordinator.@Nullable Session session;

    GroupVisit(NodeGroups groups) {
        this.groups = groups;
        this.coordinator = groups.coordinator();
        this.events = groups.node().events().groups();
    }

    void handle(ClientRequest.OfGroup request, NodeFront.Reply reply) {
        String group = request.group();
        if (session != null && request instanceof ClientRequest.Heartbeat heartbeat) {
            session.heartbeat(heartbeat.member());
            return;
        }
        Error refusal = groups.topic().refusal(group);
        if (refusal != null) {
            reply.answer(NodeErrors.refused(refusal));
        } else if (request instanceof ClientRequest.Heartbeat heartbeat) {
            session = open(heartbeat.member(), reply);
        } else if (request instanceof ClientRequest.Commit commit) {
            answer(coordinator.commit(GroupClient.NODE, commit.positions()), group, reply, stored -> {
                events.stored(epoch(group), commit.positions(), stored);
                return new ClientAnswer.Committed(stored);
            });
        } else if (request instanceof ClientRequest.Positions wanted) {
            answer(coordinator.positions(group, wanted.partitions()), group, reply, found -> {
                events.told(epoch(group), group, found);
                return new ClientAnswer.Positions(found);
            });
        }
    }

    private int epoch(String group) {
        return groups.epoch(GroupSettings.partitionOf(group));
    }

    private GroupCoordinator.Session open(HeartbeatRequest member, NodeFront.Reply reply) {
        return coordinator.open(
                GroupClient.NODE,
                member,
                response -> reply.answer(new ClientAnswer.Heartbeat(response)),
                error -> reply.answer(refused(error, member.getGroup())));
    }

    private <A> void answer(
            CompletableFuture<A> asked, String group, NodeFront.Reply reply, Function<A, ClientAnswer> good) {
        var unused = asked.whenComplete((answer, failure) -> reply.answer(
                failure instanceof CoordinatorException refusal
                        ? refused(refusal.error(), group)
                        : good.apply(answer)));
    }

    private ClientAnswer refused(Error error, String group) {
        return NodeErrors.refused(groups.topic().withCoordinator(error, group));
    }

    /** The connection is gone. */
    void close() {
        if (session != null) {
            session.close();
        }
    }
}
