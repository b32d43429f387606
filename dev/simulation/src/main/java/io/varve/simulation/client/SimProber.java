// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.PartitionImage;
import io.varve.replication.AckLevel;
import io.varve.simulation.check.ClientEvents;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Sends single requests to the node that its caller names, so that the result shows the cluster's state and not a client's retries. */
public final class SimProber {
    private static final int PRODUCER = 80;
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    private final RoutedCalls calls;
    private final BatchWriter writer;
    private final ClientEvents events;
    private long changes;

    public SimProber(RoutedCalls calls, ClientEvents events) {
        this.calls = calls;
        this.writer = new BatchWriter(calls, PRODUCER, events);
        this.events = events;
    }

    /** Writes one record with acks=all. */
    public void write(LogId id, PartitionImage partition, Runnable onAcknowledged) {
        BatchWriter.Built batch = writer.buildPlain(id, 1, () -> BatchWriter.Label.NONE);
        long batchId = batch.id();
        events.sent(id, batchId, batch.sending());
        ByteBuffer copy = ByteBuffer.allocate(batch.bytes().remaining())
                .put(batch.bytes())
                .flip();
        var request = new ClientRequest.Produce(
                id.topicId(), id.partition(), partition.leaderEpoch(), AckLevel.ALL, TIMEOUT_NANOS, copy);
        calls.callOnce(partition.leader(), request, answer -> {
            if (answer instanceof ClientAnswer.Stored stored) {
                events.acked(id, batchId, batch.sending(), stored.baseOffset());
                onAcknowledged.run();
            } else {
                events.failed(PRODUCER, "", id.partition(), batch.sending().firstValue(), 1, false);
            }
        });
    }

    /** Changes the quota of an unused principal, and reports whether the node has applied the change in time. */
    public void changeMetadata(int node, Consumer<Boolean> done) {
        var change = new CommandBody.SetQuota(
                ClientPrincipal.USER + "prober", OptionalLong.of(++changes), OptionalLong.empty());
        calls.callOnce(
                node,
                new ClientRequest.Administer(change, ClientPrincipal.OWNER),
                answer -> done.accept(answer instanceof ClientAnswer.Administered applied
                        && applied.result().rejection().isEmpty()));
    }
}
