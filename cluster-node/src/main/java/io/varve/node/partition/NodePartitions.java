// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.loop.Loop;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.replication.PartitionRuntime;
import io.varve.storage.DataDirectory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's replicas, and the {@link MetadataFollower} that applies metadata changes to them. <i>Thread-safe.</i> */
public final class NodePartitions implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodePartitions.class);
    private static final long CLOSE_SECONDS = 10;

    private final PartitionTable table = new PartitionTable();
    private final MetadataFollower follower;
    private final RoleTransitions roles;

    /**
     * @param loops opens the loop that applies metadata
     * @param settings derives the settings of a topic on a node
     * @param damaged learns from the runtime which replicas are damaged
     * @param onChange receives every image that was applied; it must not block
     * @param onFatal is called when metadata can no longer be applied
     */
    public NodePartitions(
            Loop.Factory loops,
            int nodeId,
            DataDirectory directory,
            PartitionRuntime runtime,
            DamagedReplicas damaged,
            BiFunction<TopicImage, Integer, TopicSettings> settings,
            Consumer<MetadataImage> onChange,
            Consumer<Throwable> onFatal) {
        this.roles = new RoleTransitions(nodeId, directory, runtime, table, damaged, settings);
        this.follower = new MetadataFollower(loops, roles, onChange, onFatal);
        damaged.onChange(follower::requestCheck);
    }

    /** Starts applying metadata. The source's image must be up to date, because logs that it does not contain are set aside. */
    public void follow(MetadataSource metadata) {
        metadata.listen(follower);
    }

    public PartitionTable table() {
        return table;
    }

    public MetadataFollower follower() {
        return follower;
    }

    /** Returns the number of unclean leader elections that this node has won. */
    public long uncleanElections() {
        return roles.uncleanElections();
    }

    /** Stops applying metadata and closes all replicas, which complete their pending requests and save their state for a fast restart. */
    @Override
    public void close() throws InterruptedException {
        follower.close();
        CompletableFuture<?>[] closed = table.all().stream()
                .map(hosted -> hosted.partition().close("the node is shutting down"))
                .toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(closed).get(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            LOG.warn("some partitions did not close within {} s", CLOSE_SECONDS);
        } catch (java.util.concurrent.ExecutionException e) {
            LOG.warn("could not close a partition", e);
        }
    }
}
