// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.loop.BoundedPool;
import io.varve.tiering.store.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of a directory or an S3 store on threads of its own (O12). Reads and writes have separate threads, which start on first use and end
 * when they are idle. A call fails at its deadline even if its thread hangs. <i>Thread-safe.</i>
 */
public final class ThreadedStore implements ObjectStore, AutoCloseable {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int THREADS = 16;
    private static final int QUEUED_MAX = 16_384;

    /** The requests for which a store charges. */
    public enum Operation {
        GET,
        PUT,
        LIST,
        COPY,
        DELETE
    }

    private interface Work<T> {
        T on(BlockingStore store) throws IOException;
    }

    private final String name;
    private final Supplier<BlockingStore> opener;
    private final ByteBufAllocator allocator;
    private final Duration deadline;
    private final ThreadPoolExecutor reads = BoundedPool.of("varve-remote-read", THREADS, QUEUED_MAX);
    private final ThreadPoolExecutor writes = BoundedPool.of("varve-remote-write", THREADS, QUEUED_MAX);
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("varve-remote-deadline").daemon().factory());
    private final AtomicLongArray requests = new AtomicLongArray(Operation.values().length);
    private final AtomicLongArray errors = new AtomicLongArray(Operation.values().length);
    private final AtomicLong readBytes = new AtomicLong();
    private final AtomicLong writtenBytes = new AtomicLong();
    private @Nullable BlockingStore opened; // guarded by this

    ThreadedStore(String name, Supplier<BlockingStore> opener, ByteBufAllocator allocator, Duration deadline) {
        this.name = name;
        this.opener = opener;
        this.allocator = allocator;
        this.deadline = deadline;
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(1, TimeUnit.MINUTES);
        timer.allowCoreThreadTimeOut(true);
    }

    /** Does no I/O and loads no class of the AWS SDK until the first call. */
    public static ThreadedStore open(StoreSettings settings, ByteBufAllocator allocator) {
        return new ThreadedStore(
                settings.toString(),
                () -> "file".equalsIgnoreCase(settings.url().getScheme())
                        ? new DirectoryStore(Path.of(settings.url()))
                        : S3Store.open(settings, DEADLINE),
                allocator,
                DEADLINE);
    }

    @Override
    public CompletableFuture<Void> put(String key, ByteBuf bytes) {
        return submit(Operation.PUT, key, bytes, store -> {
                    store.put(key, bytes.duplicate());
                    return writtenBytes.addAndGet(bytes.readableBytes());
                })
                .thenApply(done -> null);
    }

    @Override
    public CompletableFuture<String> putIf(String key, byte[] bytes, @Nullable String version) {
        return submit(Operation.PUT, key, null, store -> {
            String written = store.putIf(key, bytes, version);
            writtenBytes.addAndGet(bytes.length);
            return written;
        });
    }

    @Override
    public CompletableFuture<Stored> get(String key) {
        return submit(Operation.GET, key, null, store -> {
            Stored stored = store.get(key);
            readBytes.addAndGet(stored.bytes().length);
            return stored;
        });
    }

    @Override
    public CompletableFuture<ByteBuf> read(String key, long position, int length) {
        return submit(Operation.GET, key, null, store -> {
            ByteBuf bytes = allocator.directBuffer(length, length);
            try {
                store.read(key, position, bytes);
                readBytes.addAndGet(length);
                return bytes.retain();
            } finally {
                bytes.release();
            }
        });
    }

    @Override
    public CompletableFuture<Listing> list(String prefix, @Nullable String next) {
        return submit(Operation.LIST, prefix, null, store -> store.list(prefix, next));
    }

    @Override
    public CompletableFuture<Void> copy(String fromKey, String toKey) {
        return submit(Operation.COPY, fromKey, null, store -> {
                    store.copy(fromKey, toKey);
                    return toKey;
                })
                .thenApply(done -> null);
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        return submit(Operation.DELETE, key, null, store -> {
                    store.delete(key);
                    return key;
                })
                .thenApply(done -> null);
    }

    public long requests(Operation operation) {
        return requests.get(operation.ordinal());
    }

    /** Counts failed requests. A missing object and a failed condition are answers, and do not count. */
    public long errors(Operation operation) {
        return errors.get(operation.ordinal());
    }

    public long readBytes() {
        return readBytes.get();
    }

    public long writtenBytes() {
        return writtenBytes.get();
    }

    private <T> CompletableFuture<T> submit(Operation operation, String key, @Nullable ByteBuf owned, Work<T> work) {
        requests.incrementAndGet(operation.ordinal());
        Call<T> call = new Call<>(operation, key, owned, work);
        try {
            call.expiry = timer.schedule(call::expire, deadline.toNanos(), TimeUnit.NANOSECONDS);
            call.pool.execute(call);
        } catch (RejectedExecutionException e) {
            call.drop(timer.isShutdown() ? "is closed" : "has " + QUEUED_MAX + " requests waiting; try again later");
        }
        return call.result;
    }

    private synchronized BlockingStore store() {
        if (timer.isShutdown()) {
            throw unavailable("is closed");
        }
        if (opened == null) {
            opened = opener.get();
        }
        return opened;
    }

    private StoreException unavailable(String what) {
        return new StoreException(Kind.UNAVAILABLE, "the remote store " + name + " " + what);
    }

    /** Fails the calls that have not begun, and interrupts the others without waiting for them. */
    @Override
    public void close() {
        timer.shutdown(); // Pending deadlines still fire.
        reads.shutdownNow().forEach(call -> ((Call<?>) call).drop("is closed"));
        writes.shutdownNow().forEach(call -> ((Call<?>) call).drop("is closed"));
        synchronized (this) {
            if (opened != null) {
                opened.close();
            }
        }
    }

    @Override
    public String toString() {
        return name;
    }

    private final class Call<T> implements Runnable {
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final Operation operation;
        private final String key;
        private final @Nullable ByteBuf owned;
        private final Work<T> work;
        private final ThreadPoolExecutor pool;
        private @Nullable Future<?> expiry; // set before the call is queued
        // Guarded by this.
        private @Nullable Thread runner;
        private boolean isDecided;

        Call(Operation operation, String key, @Nullable ByteBuf owned, Work<T> work) {
            this.operation = operation;
            this.key = key;
            this.owned = owned;
            this.work = work;
            this.pool = operation == Operation.GET || operation == Operation.LIST ? reads : writes;
        }

        @Override
        public void run() {
            T value = null;
            Throwable failure = null;
            BlockingStore store = null;
            try {
                if (begin()) {
                    store = store();
                    value = work.on(store);
                }
            } catch (Throwable t) {
                failure = store == null || t instanceof StoreException ? t : store.explain(key, t);
            }
            boolean isInTime = decide();
            Thread.interrupted(); // The deadline's interrupt must not reach a callback or the next call.
            release();
            if (isInTime && failure != null) {
                fail(StoreException.of(failure));
            } else if (!(isInTime && result.complete(value)) && value instanceof ByteBuf unwanted) {
                unwanted.release();
            }
        }

        private synchronized boolean begin() {
            runner = Thread.currentThread();
            return !isDecided;
        }

        /** Returns true to the one caller that may complete the result. */
        private synchronized boolean decide() {
            if (expiry != null) {
                expiry.cancel(false);
            }
            boolean isFirst = !isDecided;
            isDecided = true;
            return isFirst;
        }

        private void expire() {
            synchronized (this) {
                if (!decide()) {
                    return;
                }
                if (runner != null) {
                    runner.interrupt();
                }
            }
            if (pool.remove(this)) { // Otherwise its thread may still read the buffer, and releases it.
                release();
            }
            fail(unavailable("did not answer a " + operation + " request within " + deadline.toSeconds()
                    + " s; check the store and the network to it"));
        }

        /** Ends a call that no thread will run. */
        private void drop(String why) {
            release();
            if (decide()) {
                fail(unavailable(why));
            }
        }

        private void release() {
            if (owned != null) {
                owned.release();
            }
        }

        private void fail(StoreException failure) {
            if (failure.kind() != Kind.NOT_FOUND && failure.kind() != Kind.CONDITION_FAILED) {
                errors.incrementAndGet(operation.ordinal());
            }
            result.completeExceptionally(failure);
        }
    }
}
