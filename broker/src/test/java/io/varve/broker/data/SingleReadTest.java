// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.record.LogRecord;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.ReadIsolation;
import io.varve.replication.RejectReason;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Closing the node checks that every buffer was released. */
@Timeout(60)
class SingleReadTest {
    private TestDataPlane node;

    @BeforeEach
    void start(@TempDir Path path) {
        node = new TestDataPlane(path);
        node.fill(0, 3, 10);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private CompletableFuture<List<Long>> read(long offset, Executor executor, Function<Delivery, List<Long>> take) {
        return new SingleRead<List<Long>>(executor) {
            @Override
            protected List<Long> take(Delivery delivery) {
                return take.apply(delivery);
            }

            @Override
            protected List<Long> refused(RejectReason reason, String message) {
                throw new IllegalStateException(reason.name());
            }
        }.readOnce(node.partition(0), offset, Append.ANY_EPOCH, 1 << 20, ReadIsolation.COMMITTED);
    }

    private CompletableFuture<List<Long>> offsetsFrom(long offset) {
        return read(offset, Runnable::run, delivery -> {
            List<Long> offsets = new ArrayList<>();
            for (var cursor = new BatchCursor(delivery); cursor.next(); ) {
                for (LogRecord record; (record = cursor.nextRecord(offset, 1 << 20)) != null; ) {
                    offsets.add(record.offset());
                }
            }
            return offsets;
        });
    }

    @Test
    void shouldGiveTheRecordsOfAllBatchesFromTheOffsetOn() {
        assertThat(offsetsFrom(1).join()).containsExactly(1L, 2L);
    }

    @Test
    void shouldWaitAtTheEndForTheNextBatch() {
        CompletableFuture<List<Long>> waiting = offsetsFrom(3);

        node.fill(0, 1, 10);

        assertThat(waiting.join()).containsExactly(3L);
    }

    @Test
    void shouldReportARefusal() {
        assertThatThrownBy(offsetsFrom(4)::join).hasRootCauseMessage("OFFSET_OUT_OF_RANGE");
    }

    @Test
    void shouldKeepTheReplicaRunningWhenTheResultCannotBeMade() {
        var failing = read(0, Runnable::run, _ -> {
            throw new OutOfMemoryError("no room for a copy");
        });
        Executor full = _ -> {
            throw new RejectedExecutionException("the queue is full");
        };

        assertThatThrownBy(failing::join).hasRootCauseMessage("no room for a copy");
        assertThatThrownBy(read(0, full, _ -> List.of())::join).hasRootCauseMessage("the queue is full");
        assertThat(offsetsFrom(2).join()).containsExactly(2L);
    }

    @Test
    void shouldReleaseADeliveryThatWasTakenBeforeTheReadWasCancelled() {
        CompletableFuture<Runnable> queued = new CompletableFuture<>();
        List<Delivery> taken = new ArrayList<>();
        var read = read(0, queued::complete, delivery -> {
            taken.add(delivery);
            return List.of();
        });
        Runnable task = queued.join();

        read.cancel(false);
        task.run();

        assertThat(read).isCancelled();
        await().until(() -> taken.getFirst().batches().refCnt() == 0);
    }
}
