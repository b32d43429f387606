// SPDX-License-Identifier: Apache-2.0
package io.varve.node.data;

import io.varve.kafka.port.AppendOptions;
import io.varve.kafka.port.Records;
import io.varve.proto.v1.Error;
import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.Partition;
import io.varve.transport.ProduceBatch;
import java.net.InetAddress;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records for the listener that speaks Kafka's protocol, by the way that gRPC's take. *Thread-safe.* */
public final class KafkaRecords implements Records {
    private final PartitionLookup lookup;
    private final AppendGate gate;
    private final ByteBudget budget;
    private final DataTimes times;
    private final BatchIntake intake;
    private final ProducerIds producerIds;
    private final DeletedTopics deleted;
    private final RefusedBatches refusals;

    public KafkaRecords(DataPlane plane, ProducerIds producerIds, DeletedTopics deleted) {
        this.lookup = plane.lookup();
        this.gate = plane.gate();
        this.budget = plane.budget();
        this.times = plane.times();
        this.intake = new BatchIntake(plane);
        this.producerIds = producerIds;
        this.deleted = deleted;
        this.refusals = plane.refusals();
    }

    @Override
    public @Nullable Partition find(UUID topicId, int partition) {
        return lookup.find(topicId, partition);
    }

    @Override
    public void append(
            ProduceBatch batch, AppendOptions options, AppendCompletion completion, Consumer<Error> refused) {
        int size = batch.batch().readableBytes();
        long begun = System.nanoTime();
        budget.take(size);
        intake.submit(
                batch,
                options,
                done -> {
                    budget.give(size);
                    if (done instanceof AppendResult.Appended) {
                        times.appended(System.nanoTime() - begun);
                    }
                    completion.onResult(done);
                },
                why -> {
                    budget.give(size);
                    refused.accept(why);
                });
    }

    @Override
    public void refused(String clientId, InetAddress host, String reason, String detail) {
        refusals.refused(
                new RefusedBatches.Sender(RefusedBatches.Path.KAFKA, clientId, host.getHostAddress()), reason, detail);
    }

    @Override
    public boolean wasDeletedAfter(String topic, long producerId) {
        return deleted.wasDeletedAfter(topic, producerId);
    }

    @Override
    public int throttleMillis() {
        return gate.throttleMillis();
    }

    @Override
    public CompletableFuture<Long> newProducerId() {
        return producerIds.next();
    }

    @Override
    public boolean isThere() {
        return budget.hasRoom();
    }

    @Override
    public void whenThere(Runnable event) {
        budget.whenRoom(event);
    }
}
