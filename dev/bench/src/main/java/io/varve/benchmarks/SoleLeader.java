// SPDX-License-Identifier: Apache-2.0
package io.varve.benchmarks;

import io.netty.buffer.PooledByteBufAllocator;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.LoopGroup;
import io.varve.replication.NodeFacts;
import io.varve.replication.Partition;
import io.varve.replication.PartitionEvents;
import io.varve.replication.PartitionReader;
import io.varve.replication.PartitionRuntime;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.port.Resignation;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Durability;
import io.varve.storage.PartitionLog;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** One partition that leads alone, with its own loop and without a tail cache. <i>Confined to one thread.</i> */
final class SoleLeader implements AutoCloseable {
    private static final Node NODE = new Node();

    private final LoopGroup loops = new LoopGroup(1, 0);
    private final ExecutorService coldReads = Executors.newFixedThreadPool(2);
    private final Partition partition;

    private static final class Node implements NodeFacts, NodeRegistry {
        @Override
        public long brokerEpoch() {
            return 1;
        }

        @Override
        public long metadataIndex() {
            return 1;
        }

        @Override
        public long nextSession() {
            throw new UnsupportedOperationException("this node has no peers");
        }

        @Override
        public OptionalLong brokerEpoch(int nodeId) {
            return OptionalLong.of(1);
        }

        @Override
        public boolean isEligible(int nodeId) {
            return true;
        }
    }

    /** Returns when the partition serves requests in this leader epoch. */
    SoleLeader(PartitionLog log, int leaderEpoch) {
        CompletableFuture<Void> leading = new CompletableFuture<>();
        PartitionEvents events = new PartitionEvents() {
            @Override
            public void onLeading(Partition leader, int epoch) {
                leading.complete(null);
            }

            @Override
            public void onResigned(Partition leader, Resignation resignation) {
                leading.completeExceptionally(new IllegalStateException("the leader resigned: " + resignation));
            }

            @Override
            public void onFailed(Partition leader, Throwable cause) {
                leading.completeExceptionally(cause);
            }
        };
        partition = Partition.open(
                "bench-0",
                new ReplicaSettings(1, Durability.FLUSHED, false, 1 << 20, ReplicaSettings.DEFAULT_STAGED_BYTES_MAX),
                log,
                new PartitionRuntime(loops, coldReads, PooledByteBufAllocator.DEFAULT, events, NODE));
        partition
                .onMetadata(
                        new PartitionState(1, leaderEpoch, leaderEpoch, List.of(1), List.of(1), List.of(), 1, 0), NODE)
                .join();
        leading.join();
    }

    Partition partition() {
        return partition;
    }

    /** Reads once, as a Kafka Fetch request does, and returns the number of aborted transactions that the response lists. */
    int fetch(long offset, int maxBytes, ReadIsolation isolation) {
        CompletableFuture<Integer> aborted = new CompletableFuture<>();
        PartitionReader reader = partition.read(
                new ReadRequest(offset, 0, Append.ANY_EPOCH, maxBytes, maxBytes, isolation), new ReadListener() {
                    @Override
                    public void onDelivery(Delivery delivery) {
                        if (delivery.sizeBytes() > 0) {
                            aborted.complete(delivery.aborted().size());
                        }
                        delivery.batches().release();
                    }

                    @Override
                    public void onEnd(RejectReason reason, String message) {
                        aborted.completeExceptionally(new IllegalStateException(reason + ": " + message));
                    }
                });
        try {
            return aborted.join();
        } finally {
            reader.close();
        }
    }

    @Override
    public void close() {
        partition.close("the benchmark closes it").join();
        loops.close();
        coldReads.shutdown();
    }
}
