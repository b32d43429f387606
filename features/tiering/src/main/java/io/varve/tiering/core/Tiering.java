// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import io.varve.loop.Loop;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.UploadNowRequest;
import io.varve.proto.internal.v1.UploadNowResponse;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.replication.LocalLog;
import io.varve.replication.RemoteLog;
import io.varve.storage.LogId;
import io.varve.tiering.format.ChunkPool;
import io.varve.tiering.read.RemoteReader;
import io.varve.tiering.store.ObjectStore;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The tiered partitions that one node leads, and the limits that they share (O12). A partition holds a manifest only during an operation, and the
 * number of operations is limited, so the memory does not grow with the number of remote objects. The public methods are <i>thread-safe</i>; all
 * else is confined to the loop.
 */
public final class Tiering implements RemoteLog.Opener {
    private static final int OPERATIONS_PER_KIND = 16;
    private static final long UPLOAD_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    final Loop loop;
    final ObjectStore store;
    final RemoteReader reader;
    final TieringSettings settings;
    final RandomGenerator random;

    /** Claims and trims have slots of their own, because readers and clients wait for them. */
    final Slots urgent = new Slots();

    final Slots uploads = new Slots();
    final Slots sweeps = new Slots();

    ChunkPool chunks;

    private final Set<TierCore> cores = new LinkedHashSet<>(); // changed on the loop under its own lock
    private final Queue<Reservation> waitingForMemory = new ArrayDeque<>();
    private volatile long uploadBytes; // volatile: written on the loop, read for metrics
    private boolean isTicking;

    private record Reservation(long bytes, CompletableFuture<Void> granted) {}

    /** @param random makes keys unique, and is used only on the loop */
    public Tiering(
            Loop loop, ObjectStore store, RemoteReader reader, TieringSettings settings, RandomGenerator random) {
        this.loop = loop;
        this.store = store;
        this.reader = reader;
        this.settings = settings;
        this.random = random;
        this.chunks = new ChunkPool(settings.blockBytes(), settings.uploadBytes());
    }

    @Override
    public RemoteLog open(LocalLog local, boolean reconciles) {
        TierCore core = new TierCore(this, local, reconciles);
        loop.post(() -> {
            synchronized (cores) {
                cores.add(core);
            }
            core.start();
            scheduleTick();
        });
        return core;
    }

    /** Returns the status of each partition by its name, including those that wait for the store before they lead (O5). */
    public SortedMap<String, RemoteLog.Status> statuses() {
        SortedMap<String, RemoteLog.Status> statuses = new TreeMap<>();
        all().forEach(core -> statuses.put(core.name(), core.status()));
        return statuses;
    }

    /** O28: starts the uploads, and completes when each has reached its target or is blocked, or when the wait has ended. It never fails. */
    public CompletableFuture<UploadNowResponse> uploadNow(UploadNowRequest request) {
        CompletableFuture<UploadNowResponse> done = new CompletableFuture<>();
        List<LogId> ids = request.getTargetsList().stream()
                .map(target -> new LogId(Uuids.fromBytes(target.getTopicId()), target.getPartition()))
                .toList();
        loop.post(() -> {
            Map<LogId, TierCore> led = byId();
            for (int i = 0; i < ids.size(); i++) {
                TierCore core = led.get(ids.get(i));
                if (core != null && request.getTargets(i).hasPinMs()) {
                    core.local.pin(request.getTargets(i).getPinMs());
                }
            }
            awaitUploads(request, ids, loop.nowNanos(), done);
        });
        return done;
    }

    private void awaitUploads(
            UploadNowRequest request, List<LogId> ids, long beganNanos, CompletableFuture<UploadNowResponse> done) {
        Map<LogId, TierCore> led = byId();
        var response = UploadNowResponse.newBuilder();
        for (int i = 0; i < ids.size(); i++) {
            response.addResults(
                    requestUpload(led.get(ids.get(i)), request.getTargets(i).getEndOffset()));
        }
        if (TimeUnit.NANOSECONDS.toMillis(loop.nowNanos() - beganNanos) >= request.getWaitMs()
                || response.getResultsList().stream().allMatch(Tiering::isFinal)) {
            done.complete(response.build());
        } else {
            loop.schedule(UPLOAD_POLL_NANOS, () -> awaitUploads(request, ids, beganNanos, done));
        }
    }

    /** Whether a longer wait would not change the result. */
    public static boolean isFinal(UploadResult result) {
        return result.getProblem().isEmpty() || result.getBlocked();
    }

    private static UploadResult.Builder requestUpload(@Nullable TierCore core, long endOffset) {
        var result = UploadResult.newBuilder().setEndOffset(-1);
        if (core == null) {
            return result.setProblem("it has no leader that answers");
        }
        core.requestUpload(endOffset);
        RemoteLog.Status status = core.status();
        result.setEndOffset(status.isClaimed() ? status.endOffset() : -1);
        long stableOffset = core.local.stableOffset();
        if (result.getEndOffset() >= endOffset) {
            return result;
        } else if (!status.conflict().isEmpty()) {
            return result.setBlocked(true).setProblem(status.conflict());
        } else if (core.local.tiering().isCopyDisabled()) {
            return result.setBlocked(status.isClaimed()).setProblem("remote.log.copy.disable is set");
        } else if (!status.storeError().isEmpty()) {
            return result.setProblem(status.storeError());
        }
        return result.setProblem(
                stableOffset >= 0 && stableOffset < endOffset
                        ? "a transaction is open at offset " + stableOffset
                        : "its upload has not finished");
    }

    /** Returns the heap that uploads have reserved. */
    public long uploadBytes() {
        return uploadBytes;
    }

    private Map<LogId, TierCore> byId() {
        Map<LogId, TierCore> led = new HashMap<>();
        cores.forEach(core -> led.put(core.local.id(), core));
        return led;
    }

    private List<TierCore> all() {
        synchronized (cores) {
            return List.copyOf(cores);
        }
    }

    void remove(TierCore core) {
        synchronized (cores) {
            cores.remove(core);
        }
        List.of(urgent, uploads, sweeps).forEach(slots -> slots.waiting.remove(core));
        if (cores.isEmpty()) { // The heap for uploads is reserved only while the node leads a tiered partition.
            chunks = new ChunkPool(settings.blockBytes(), settings.uploadBytes());
        }
    }

    private void scheduleTick() {
        if (isTicking || cores.isEmpty()) {
            return;
        }
        isTicking = true;
        long nanos = Math.min(
                settings.timers().tick().toNanos(), settings.uploadInterval().toNanos());
        loop.schedule(nanos, () -> {
            isTicking = false;
            scheduleTick();
            all().forEach(TierCore::poll);
        });
    }

    /** Returns a future with the same outcome that completes on the loop. */
    <T> CompletableFuture<T> onLoop(CompletableFuture<T> future) {
        return future.whenCompleteAsync((result, failure) -> {}, loop::post);
    }

    /** Returns the delay after this many failures in a row. It varies, so that the partitions do not all retry at once. */
    long backoffNanos(int failures) {
        long nanos = Math.min(
                settings.timers().backoffMin().toNanos() << Math.min(failures - 1, 16),
                settings.timers().backoffMax().toNanos());
        return nanos - random.nextLong(nanos / 2 + 1);
    }

    /** Reserves memory for an object, in the order of the calls. An object that is alone may exceed the limit (O12). */
    CompletableFuture<Void> reserve(long bytes) {
        Reservation reservation = new Reservation(bytes, new CompletableFuture<>());
        waitingForMemory.add(reservation);
        charge(0);
        return onLoop(reservation.granted);
    }

    /** Changes the reserved memory without waiting. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the loop writes it.
    void charge(long bytes) {
        uploadBytes += bytes;
        for (Reservation next = waitingForMemory.peek();
                next != null && (uploadBytes == 0 || uploadBytes + next.bytes <= settings.uploadBytes());
                next = waitingForMemory.peek()) {
            waitingForMemory.remove();
            uploadBytes += next.bytes;
            next.granted.complete(null);
        }
    }

    /** Limits the operations of one kind. A partition that waits for a slot holds nothing, and can do other work meanwhile. */
    static final class Slots {
        private final SequencedSet<TierCore> waiting = new LinkedHashSet<>();
        private int free = OPERATIONS_PER_KIND;

        /** Takes a slot, or else polls the partition when its turn has come. */
        boolean take(TierCore core) {
            if (free == 0) {
                waiting.add(core);
                return false;
            }
            free--;
            return true;
        }

        void release() {
            free++;
            while (free > 0 && !waiting.isEmpty()) {
                waiting.removeFirst().poll();
            }
        }
    }
}
