// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import static io.varve.tiering.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.tiering.store.ObjectStore.Listing;
import io.varve.tiering.store.ObjectStore.Stored;
import io.varve.tiering.store.StoreException.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** O12, on a store whose puts and range reads hang and ignore interrupts. */
class ThreadedStoreTest {
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final Semaphore answers = new Semaphore(0);
    private final AtomicInteger opened = new AtomicInteger();

    private ThreadedStore open(Duration deadline) {
        return new ThreadedStore("test", HangingStore::new, allocator, deadline);
    }

    private CompletableFuture<Void> put(ThreadedStore store) {
        return store.put("a", allocator.directBuffer(8, 8).writeLong(1));
    }

    @AfterEach
    void releasesEveryBuffer() {
        answers.release(1000);
        await().until(() -> allocator.metric().usedDirectMemory() == 0);
    }

    @Test
    void shouldReadWhileAllWritesHang() {
        try (ThreadedStore store = open(Duration.ofHours(1))) {
            assertThat(opened).as("before the first call").hasValue(0);
            List<CompletableFuture<Void>> puts =
                    Stream.generate(() -> put(store)).limit(40).toList();

            assertThat(store.get("a").join().version()).isEqualTo("1");
            assertThat(puts).noneMatch(CompletableFuture::isDone);
            assertThat(opened).hasValue(1);
        }
    }

    @Test
    void shouldFailAtTheDeadlineAndKeepOnlyTheBuffersOfHangingThreads() {
        try (ThreadedStore store = open(Duration.ofMillis(200))) {
            CompletableFuture<ByteBuf> read = store.read("a", 0, 8);
            List<CompletableFuture<Void>> puts =
                    Stream.generate(() -> put(store)).limit(40).toList();

            assertFails(Kind.UNAVAILABLE, read).contains("did not answer a GET request");
            puts.forEach(put -> assertFails(Kind.UNAVAILABLE, put));
            await().until(() -> allocator.metric().usedDirectMemory() == 8L * answers.getQueueLength());
            assertThat(answers.getQueueLength()).isLessThanOrEqualTo(17);
            assertThat(store.errors(ThreadedStore.Operation.PUT)).isEqualTo(40);
        }
    }

    @Test
    void shouldKeepAClientWhoseStartOutlastsTheDeadline() {
        Semaphore started = new Semaphore(0);
        Supplier<BlockingStore> slow = () -> {
            started.acquireUninterruptibly();
            return new HangingStore();
        };
        try (ThreadedStore store = new ThreadedStore("test", slow, allocator, Duration.ofMillis(200))) {
            assertFails(Kind.UNAVAILABLE, store.get("a"));
            started.release(1000);

            await().ignoreExceptions()
                    .until(() -> store.get("a").join().version().equals("1"));
            assertThat(opened).hasValue(1);
        }
    }

    @Test
    void shouldFailWaitingAndLaterCallsWhenClosed() {
        ThreadedStore store = open(Duration.ofHours(1));
        List<CompletableFuture<Void>> puts =
                Stream.generate(() -> put(store)).limit(20).toList();

        store.close();

        assertFails(Kind.UNAVAILABLE, puts.get(19)).isEqualTo("the remote store test is closed");
        assertFails(Kind.UNAVAILABLE, put(store)).isEqualTo("the remote store test is closed");
    }

    private final class HangingStore implements BlockingStore {
        HangingStore() {
            opened.incrementAndGet();
        }

        @Override
        public void put(String key, ByteBuf bytes) {
            answers.acquireUninterruptibly();
        }

        @Override
        public void read(String key, long position, ByteBuf into) {
            answers.acquireUninterruptibly();
            into.writeLong(1);
        }

        @Override
        public Stored get(String key) {
            return new Stored(new byte[0], "1");
        }

        @Override
        public String putIf(String key, byte[] bytes, @Nullable String version) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Listing list(String prefix, @Nullable String next) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void copy(String fromKey, String toKey) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void delete(String key) {
            throw new UnsupportedOperationException();
        }

        @Override
        public StoreException explain(String key, Throwable failure) {
            return StoreException.of(failure);
        }
    }
}
