// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.replication.DamageException;
import io.varve.replication.Partition;
import io.varve.replication.PartitionEvents;
import io.varve.replication.port.Resignation;
import io.varve.storage.LogId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the controller that a replica cannot lead, or can again. The replica decides when to send and repeat that. It reports damage only once,
 * so the receiver must retry until the controller knows. <i>Thread-safe.</i>
 *
 * @param executor runs the calls to the controller, so that no partition loop waits for them
 * @param damaged receives each replica that has stopped because it is damaged, and the reason; it must not block
 */
public record Resignations(Executor executor, Controller controller, BiConsumer<LogId, String> damaged)
        implements PartitionEvents {

    private static final Logger LOG = LoggerFactory.getLogger(Resignations.class);

    /** Submits resignations to the controller. */
    public interface Controller {

        /** Completes when the resignation is in the metadata, or was refused as out of date. */
        CompletableFuture<?> resign(LogId replica, Resignation resignation);
    }

    @Override
    public void onResigned(Partition partition, Resignation resignation) {
        executor.execute(() -> {
            var unused = controller.resign(partition.id(), resignation).whenComplete((done, failure) -> {
                if (failure != null) {
                    LOG.warn(
                            "partition {} epoch {}: could not resign the leadership",
                            partition.name(),
                            resignation.leaderEpoch(),
                            failure);
                }
            });
        });
    }

    @Override
    public void onFailed(Partition partition, Throwable cause) {
        // A replica that leads resigns by itself, and has logged why.
        if (cause instanceof DamageException) {
            damaged.accept(partition.id(), String.valueOf(cause.getMessage()));
        }
    }
}
