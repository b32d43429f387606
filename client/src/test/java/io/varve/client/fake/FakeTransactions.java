// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static io.varve.client.fake.Replies.reply;

import io.grpc.stub.StreamObserver;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.EndTransactionResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.InitTransactionsResponse;
import io.varve.proto.v1.TransactionServiceGrpc;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The transaction coordinator of a fake cluster. It fences no producer and writes no markers. All state is guarded by the cluster. */
public final class FakeTransactions extends TransactionServiceGrpc.TransactionServiceImplBase {
    private record Identity(long producerId, int epoch) {}

    public volatile int aborts;

    private final FakeCluster cluster;
    private final Map<Identity, List<Runnable>> pending = new HashMap<>();
    private final Set<Identity> committed = new HashSet<>();
    private boolean abortsNextCommit;
    private @Nullable Runnable onNextInit;
    private long nextProducerId = 1_000_000;

    FakeTransactions(FakeCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the values that committed transactions have written to a partition. */
    public List<String> committedValues(String topic, int partition) {
        synchronized (cluster) {
            FakeLog log = Objects.requireNonNull(cluster.topic(topic)).log(partition);
            List<String> values = new ArrayList<>();
            for (int i = 0; i < log.batchCount(); i++) {
                BatchReader batch = BatchReader.of(ByteBuffer.wrap(log.batch(i)), 1 << 20);
                while (batch.hasNext()) {
                    LogRecord record = batch.next();
                    if (committed.contains(new Identity(batch.producerId(), batch.producerEpoch()))) {
                        values.add(StandardCharsets.UTF_8.decode(record.value()).toString());
                    }
                }
            }
            return values;
        }
    }

    /** Runs this instead of answering the next InitTransactions. */
    public void onNextInit(Runnable action) {
        synchronized (cluster) {
            onNextInit = action;
        }
    }

    /** Refuses the next commit, as after a timeout. */
    public void abortNextCommit() {
        synchronized (cluster) {
            abortsNextCommit = true;
        }
    }

    /** The caller holds the cluster's lock. */
    void onCommit(long producerId, int epoch, Runnable change) {
        pending.computeIfAbsent(new Identity(producerId, epoch), identity -> new ArrayList<>())
                .add(change);
    }

    @Override
    public void initTransactions(InitTransactionsRequest request, StreamObserver<InitTransactionsResponse> answer) {
        synchronized (cluster) {
            if (onNextInit != null) {
                onNextInit.run();
                onNextInit = null;
                return;
            }
            reply(
                    answer,
                    InitTransactionsResponse.newBuilder()
                            .setProducerId(nextProducerId++)
                            .build());
        }
    }

    @Override
    public void endTransaction(EndTransactionRequest request, StreamObserver<EndTransactionResponse> answer) {
        synchronized (cluster) {
            Identity identity = new Identity(request.getProducerId(), request.getProducerEpoch());
            if (request.getCommit() && abortsNextCommit) {
                abortsNextCommit = false;
                answer.onError(ErrorReasons.toStatus(
                        ErrorReasons.error(ErrorReason.ERROR_REASON_TRANSACTION_ABORTABLE, "it timed out")));
                return;
            }
            aborts += request.getCommit() ? 0 : 1;
            if (request.getCommit() && committed.add(identity)) {
                pending.getOrDefault(identity, List.of()).forEach(Runnable::run);
            }
            reply(
                    answer,
                    EndTransactionResponse.newBuilder()
                            .setProducerId(identity.producerId())
                            .setProducerEpoch(identity.epoch() + 1)
                            .build());
        }
    }
}
