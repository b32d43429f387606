// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import com.google.protobuf.Parser;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.loop.Loop;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.StoreIdentity;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.ObjectStore.Listed;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The store as backups use it, and the helpers that keep their futures on the loop. Every future completes there. <i>Confined to the loop.</i> */
final class Bucket {
    /** How many calls one task has in flight at most, so that it leaves threads of the store to uploads and reads. */
    static final int PARALLEL = 8;

    private static final int ATTEMPTS = 3;

    final Loop loop;
    final BackupSettings settings;
    private final ObjectStore store;
    private volatile boolean isClosed; // volatile: set by the thread that stops the node

    Bucket(Loop loop, ObjectStore store, BackupSettings settings) {
        this.loop = loop;
        this.store = store;
        this.settings = settings;
    }

    /** From now on, every step fails. */
    void close() {
        isClosed = true;
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Returns a monotonic time. */
    long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nowNanos());
    }

    <T> CompletableFuture<T> onLoop(CompletableFuture<T> future) {
        return future.whenCompleteAsync((result, failure) -> {}, loop::post);
    }

    CompletableFuture<Void> after(long millis) {
        CompletableFuture<Void> timer = new CompletableFuture<>();
        loop.schedule(TimeUnit.MILLISECONDS.toNanos(millis), () -> timer.complete(null));
        return timer;
    }

    static CompletableFuture<Void> done() {
        return CompletableFuture.completedFuture(null);
    }

    /** Runs a step for each item, {@code parallel} at a time. After a failure it starts no further step, and fails once the others have ended. */
    <T> CompletableFuture<Void> each(List<T> items, int parallel, Function<T, CompletableFuture<?>> step) {
        Deque<T> left = new ArrayDeque<>(items);
        List<CompletableFuture<Void>> workers = new ArrayList<>();
        for (int i = 0; i < Math.min(parallel, items.size()); i++) {
            workers.add(new CompletableFuture<>());
            work(left, step, workers.get(i));
        }
        return CompletableFuture.allOf(workers.toArray(CompletableFuture<?>[]::new));
    }

    private <T> void work(Deque<T> left, Function<T, CompletableFuture<?>> step, CompletableFuture<Void> worker) {
        T item = left.poll();
        if (item == null) {
            worker.complete(null);
            return;
        }
        var unused = onLoop(done().thenCompose(start -> step.apply(item))).whenComplete((result, failure) -> {
            if (failure == null) {
                work(left, step, worker);
            } else {
                left.clear();
                worker.completeExceptionally(failure);
            }
        });
    }

    /** Calls the store. A call that fails quickly is repeated, because one in thousands of requests to S3 does. */
    <T> CompletableFuture<T> call(Function<ObjectStore, CompletableFuture<T>> call) {
        return call(call, 1);
    }

    private <T> CompletableFuture<T> call(Function<ObjectStore, CompletableFuture<T>> call, int attempt) {
        if (isClosed) {
            return CompletableFuture.failedFuture(
                    new BrokerException(ErrorReason.ERROR_REASON_NOT_CONTROLLER, "the node is stopping"));
        }
        long began = nowMillis();
        return onLoop(call.apply(store))
                .exceptionallyCompose(failure -> is(failure, StoreException.Kind.UNAVAILABLE)
                                && attempt < ATTEMPTS
                                && nowMillis() - began < settings.retryMillis()
                        ? after(settings.tickMillis()).thenCompose(later -> call(call, attempt + 1))
                        : CompletableFuture.failedFuture(failure));
    }

    static boolean is(Throwable failure, StoreException.Kind kind) {
        return BrokerException.unwrap(failure) instanceof StoreException known && known.kind() == kind;
    }

    /** Returns empty if the future fails because an object is missing. */
    static <T> CompletableFuture<Optional<T>> ifExists(CompletableFuture<T> read) {
        return read.thenApply(Optional::of)
                .exceptionallyCompose(StoreException.on(
                        StoreException.Kind.NOT_FOUND, () -> CompletableFuture.completedFuture(Optional.empty())));
    }

    /** Returns empty if the future fails because an object is missing or corrupt. */
    static <T> CompletableFuture<Optional<T>> ifReadable(CompletableFuture<T> read) {
        return read.thenApply(Optional::of).exceptionally(onDamage(failure -> Optional.empty()));
    }

    /** For {@code exceptionally}: recovers from a missing or corrupt object, and passes on any other failure. */
    static <T> Function<Throwable, T> onDamage(Function<Throwable, @Nullable T> instead) {
        return failure -> {
            if (!StoreException.isDamage(failure)) {
                throw new CompletionException(BrokerException.unwrap(failure));
            }
            return instead.apply(failure);
        };
    }

    static Error errorOf(Throwable failure) {
        return BrokerException.unwrap(failure) instanceof StoreException known
                ? Refusals.of(
                        StoreException.isDamage(known)
                                ? ErrorReason.ERROR_REASON_REMOTE_OBJECT_DAMAGED
                                : ErrorReason.ERROR_REASON_REMOTE_STORE_UNAVAILABLE,
                        String.valueOf(known.getMessage()),
                        "")
                : BrokerException.errorOf(failure);
    }

    /** Passes each page of a directory to the visitor, and lists the next one when the visitor is done. */
    CompletableFuture<Void> list(String directory, Function<List<Listed>, CompletableFuture<Void>> visitor) {
        return list(directory, null, visitor);
    }

    private CompletableFuture<Void> list(
            String directory, @Nullable String next, Function<List<Listed>, CompletableFuture<Void>> visitor) {
        return call(store -> store.list(directory, next))
                .thenCompose(page -> visitor.apply(page.entries())
                        .thenCompose(visited -> page.next() == null ? done() : list(directory, page.next(), visitor)));
    }

    /** Returns what the parser makes of the keys in a directory, without those for which it returns null. */
    <T> CompletableFuture<List<T>> parseAll(String directory, Function<String, @Nullable T> parser) {
        List<T> all = new ArrayList<>();
        return list(directory, page -> {
                    page.stream()
                            .map(one -> parser.apply(one.key()))
                            .filter(Objects::nonNull)
                            .forEach(all::add);
                    return done();
                })
                .thenApply(listed -> all);
    }

    /** Visits every object at any depth under a directory. */
    CompletableFuture<Void> walk(String directory, Function<Listed, CompletableFuture<?>> visitor) {
        return list(
                directory,
                page -> each(page.stream().filter(one -> !one.isDirectory()).toList(), PARALLEL, visitor)
                        .thenCompose(visited -> each(
                                page.stream().filter(Listed::isDirectory).toList(),
                                1,
                                inner -> walk(inner.key(), visitor))));
    }

    /** Returns when the newest object under a prefix was written, or -1 if it has none. */
    CompletableFuture<Long> newestWriteMillis(String prefix) {
        long[] newest = {-1};
        return walk(prefix + "/", object -> {
                    newest[0] = Math.max(newest[0], object.modifiedMillis());
                    return done();
                })
                .thenApply(walked -> newest[0]);
    }

    /** The object with the checkpoint that a restore into this prefix applies. */
    static String restoreKey(RemotePrefix target) {
        return Keys.topic(target) + "restore";
    }

    /** Returns what the restore of a topic applied, if it is still known: the first prefix of a compacted topic is purged later. */
    CompletableFuture<Optional<Checkpoint>> applied(UUID topicId) {
        return ifReadable(checkpoint(restoreKey(new RemotePrefix(topicId, 0))));
    }

    static String directory(RemotePrefix prefix, int partition) {
        return Keys.partition(Keys.topic(prefix), partition);
    }

    <T> CompletableFuture<T> get(String key, Formats.Type type, Parser<T> parser) {
        return call(store -> store.get(key))
                .thenApply(stored -> Formats.decode(type, parser, key, ByteBuffer.wrap(stored.bytes())));
    }

    CompletableFuture<Void> delete(String key) {
        return call(store -> store.delete(key));
    }

    CompletableFuture<UUID> storeId() {
        return get(Keys.STORE, Formats.Type.STORE, StoreIdentity.parser())
                .thenApply(identity -> Uuids.fromBytes(identity.getStoreId()));
    }

    CompletableFuture<Checkpoint> checkpoint(String key) {
        return get(key, Formats.Type.CHECKPOINT, Checkpoint.parser());
    }

    CompletableFuture<Void> put(String key, Checkpoint checkpoint) {
        byte[] bytes = Formats.encode(Formats.Type.CHECKPOINT, checkpoint);
        return call(store -> store.put(key, bytes));
    }

    CompletableFuture<Manifest> manifest(String directory) {
        String key = Keys.manifest(directory);
        return call(store -> store.get(key)).thenApply(stored -> Formats.manifest(key, stored.bytes()));
    }

    CompletableFuture<List<ObjectEntry>> page(String directory, ObjectEntry page) {
        String key = Keys.object(directory, page);
        return call(store -> store.get(key))
                .thenApply(stored -> Formats.page(key, page, ByteBuffer.wrap(stored.bytes())));
    }

    /** Lends a whole data object to the reader, until the reader's future completes. It counts against the read budget meanwhile (O12). */
    CompletableFuture<Void> withObject(
            BackupPort port, String key, ObjectEntry entry, Function<ByteBuffer, CompletableFuture<Void>> reader) {
        int size = Math.toIntExact(entry.getSizeBytes()) + entry.getIndexBytes();
        Runnable release = port.charge(size);
        return done().thenCompose(charged -> call(store -> store.read(key, 0, size)))
                .thenCompose(object -> done().thenCompose(
                                read -> reader.apply(object.nioBuffer().slice()))
                        .whenComplete((done, failure) -> object.release()))
                .whenComplete((done, failure) -> release.run());
    }

    static List<Integer> numbers(int count) {
        return IntStream.range(0, count).boxed().toList();
    }
}
