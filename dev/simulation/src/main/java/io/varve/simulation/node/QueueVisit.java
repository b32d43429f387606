// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.proto.v1.Error;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.leader.WorkerSession;
import io.varve.simulation.check.QueueEvents;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.client.QueueRequest;
import java.util.List;
import java.util.function.Consumer;

/** The session of one worker's connection. It tells the checks what enters and leaves the cores. <i>Confined to the queue loop.</i> */
final class QueueVisit implements WorkerSession.Client {
    private static final long ROOM_BYTES = 1_000;

    private final NodeQueues queues;
    private final NodeFront.Reply push;
    private final WorkerSession session;

    QueueVisit(NodeQueues queues, NodeFront.Reply push) {
        this.queues = queues;
        this.push = push;
        this.session = queues.cores.session(this);
    }

    /** May be called from any event of the process. */
    void receive(QueueRequest request, NodeFront.Reply reply) {
        queues.loop().post(() -> {
            if (queues.node.isAlive()) {
                handle(request, value -> reply.answer(new ClientAnswer.Value(value)));
            }
        });
    }

    /** May be called from any event of the process. */
    void close() {
        queues.loop().post(() -> {
            queues.events().disconnected(this);
            session.close(QueueCore.Departure.LOST);
        });
    }

    private void handle(QueueRequest request, Consumer<Object> reply) {
        if (request instanceof QueueRequest.Attach attach) {
            session.attach(attach.partition());
            reply.accept(true);
        } else if (request instanceof QueueRequest.Credit credit) {
            session.addCredit(credit.records(), 0);
        } else if (request instanceof QueueRequest.Poll poll) {
            session.fetch(
                    new WorkerSession.Fetch(poll.records(), ROOM_BYTES, poll.waitMillis(), poll.finishesBatch(), 0),
                    fetched -> reply.accept(new QueueRequest.Records(fetched.stream()
                            .map(one -> handOut(one.partition(), one.grant()))
                            .toList())));
        } else {
            acknowledge((QueueRequest.Acknowledge) request, reply);
        }
    }

    private void acknowledge(QueueRequest.Acknowledge request, Consumer<Object> reply) {
        List<Runnable> ifConfirmed = request.acks().stream()
                .map(ack -> queues.events().acknowledging(this, request.partition(), ack, queues::now))
                .toList();
        session.acknowledge(request.partition(), request.acks(), request.byHolder(), request.isUrgent(), errors -> {
            for (int i = 0; i < ifConfirmed.size() && queues.node.isAlive(); i++) {
                if (!errors.containsKey(i)) {
                    ifConfirmed.get(i).run();
                }
            }
            int confirmed = ifConfirmed.size() - errors.size();
            queues.events().count("acknowledgements by " + (request.byHolder() ? "holder" : "receipt"), confirmed);
            queues.events().count("acknowledgements refused", errors.size());
            reply.accept(errors.values().stream().anyMatch(Error::getRetriable));
        });
    }

    private QueueEvents.Handout handOut(QueuePartition partition, Grant grant) {
        QueueEvents.Handout handout = QueueEvents.Handout.of(partition, grant);
        grant.release();
        if (queues.node.isAlive()) {
            queues.events().delivered(this, handout);
        }
        return handout;
    }

    @Override
    public long roomBytes() {
        return ROOM_BYTES;
    }

    @Override
    public void deliver(QueuePartition partition, Grant grant) {
        push.answer(new ClientAnswer.Value(new QueueRequest.Records(List.of(handOut(partition, grant)))));
    }

    /** The worker attaches again periodically, so it needs no notice. */
    @Override
    public void detached(QueuePartition partition, Error why) {}
}
