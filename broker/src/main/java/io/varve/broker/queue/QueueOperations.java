// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.admin.QueueAdmin;
import io.varve.broker.queue.admin.QueueRequestChecks;
import io.varve.broker.security.Caller;
import io.varve.memory.StateShare;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.record.Sizes;
import java.util.concurrent.CompletableFuture;

/** The entry point for queues, for both listeners. <i>Thread-safe</i>; no method blocks. */
public final class QueueOperations {
    private final NodeQueues node;
    private final QueueAdmin admin;

    public QueueOperations(NodeQueues node, QueueAdmin admin) {
        this.node = node;
        this.admin = admin;
        node.prepareDeadLetters = admin::prepareDeadLetters;
    }

    public QueueAdmin admin() {
        return admin;
    }

    /**
     * Checks that the caller may work on the queue (Q22), and that the name is valid.
     *
     * @throws BrokerException otherwise
     */
    public void authorize(Caller caller, String queue) {
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, queue);

        QueueRequestChecks.requireName(queue);
    }

    /**
     * Opens the session of one worker, which the caller must close.
     *
     * @throws BrokerException as {@link #authorize} does, or if the node has too many sessions
     */
    public QueueSession session(Caller caller, String queue, QueueSession.Listener listener) {
        authorize(caller, queue);
        synchronized (node.sessionCount) {
            if (node.sessionCount.get() >= node.limits.sessions()) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "this node has " + node.sessionCount.get() + " sessions of queue workers, and the limit is "
                                + node.limits.sessions(),
                        "stop unused workers, or add nodes");
            }
            if (!node.budget.admitWorker(QueueSession.HEAP_BYTES)) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "a further worker is refused, because "
                                + node.budget.pool().describeFull(StateShare.QUEUES, Sizes::of),
                        "stop unused workers, or give the node more memory with VARVE_MEMORY");
            }
            QueueSession session = new QueueSession(node, caller, queue, listener);
            node.partOf(queue).sessions.add(session);
            node.sessionCount.incrementAndGet();
            node.workers.add(QueueSession.HEAP_BYTES);
            return session;
        }
    }

    /** Returns the queue's lock duration. */
    public int lockMillis(String queue) {
        return node.image.get().groupConfig(queue).lockMillis();
    }

    /** Runs an action on any thread if the queue has configs now, and loses them before the call completes (Q21). */
    public void watchConfigs(String queue, CompletableFuture<?> call, Runnable onLost) {
        if (node.image.get().hasGroupConfig(queue)) {
            node.data.router().during(call, image -> image.hasGroupConfig(queue), onLost);
        }
    }

    /** The broker calls this for every new image. It never blocks. */
    public void imageChanged() {
        node.imageChanged();
    }
}
