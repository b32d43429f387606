// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.Receipt;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A worker of a {@link TestLeader}, which notes what it is told. */
final class TestClient implements WorkerSession.Client {
    final WorkerSession session;
    final List<String> grants = new ArrayList<>();
    final List<String> detached = new ArrayList<>();
    long roomBytes = Long.MAX_VALUE;

    /** Of the latest grant. */
    @Nullable
    Receipt receipt;

    int lockMillis;
    private final TestLeader leader;

    TestClient(TestLeader leader, int... partitions) {
        this.leader = leader;
        this.session = leader.cores.session(this);
        for (int partition : partitions) {
            leader.run(() -> session.attach(leader.log(partition).key));
        }
    }

    TestClient credit(int records) {
        leader.run(() -> session.addCredit(records, 0));
        return this;
    }

    CompletableFuture<List<String>> fetch(int records, long waitMillis) {
        CompletableFuture<List<String>> result = new CompletableFuture<>();
        leader.run(() -> session.fetch(
                new WorkerSession.Fetch(records, 1 << 20, waitMillis, false, 0),
                fetched -> result.complete(fetched.stream()
                        .map(one -> take(one.partition(), one.grant()))
                        .toList())));
        return result;
    }

    /** Completes with "ok" or the reason of the refusal. */
    CompletableFuture<String> acknowledge(int partition, long offset, Ack.Action action, boolean byHolder) {
        CompletableFuture<String> result = new CompletableFuture<>();
        leader.run(() -> session.acknowledge(
                leader.log(partition).key,
                List.of(Ack.of(offset, offset, action, byHolder ? null : receipt)),
                byHolder,
                true,
                errors -> result.complete(
                        errors.isEmpty()
                                ? "ok"
                                : ErrorReasons.name(errors.get(0).getReason()))));
        return result;
    }

    private String take(QueuePartition partition, Grant grant) {
        receipt = grant.receipt();
        lockMillis = grant.lockMillis();
        roomBytes -= grant.sizeBytes();
        return TestLeader.take(partition, grant);
    }

    @Override
    public long roomBytes() {
        return roomBytes;
    }

    @Override
    public void deliver(QueuePartition partition, Grant grant) {
        grants.add(take(partition, grant));
    }

    @Override
    public void detached(QueuePartition partition, Error why) {
        detached.add(partition.partition() + " " + ErrorReasons.name(why.getReason()));
    }
}
