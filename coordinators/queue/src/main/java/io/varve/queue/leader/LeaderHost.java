// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.queue.core.QueueObserver;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueuePort;
import io.varve.queue.core.QueueSettings;

/** What {@link LeaderCores} needs of its node. All methods are called on the loop of the queue, and none may block. */
public interface LeaderHost {
    /**
     * What the metadata says about a partition that this node leads.
     *
     * @param name names the queue and the partition in messages, such as {@code queue mailers, mails-0}
     */
    record Leadership(String name, int leaderEpoch, QueueSettings settings) {}

    /** @throws CoordinatorException with the error for workers, if this node must not serve the partition now */
    Leadership leadership(QueuePartition partition);

    /** Creates the port of a new core. Its {@link QueuePort#closed} is called exactly once, also when the node closes the core. */
    QueuePort port(OpenCore core);

    QueueObserver observer(OpenCore core);

    /** Reports an unexpected exception, which has closed a core. */
    void failed(String doing, Throwable cause);
}
