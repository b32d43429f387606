// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.tiering.StoreFaults.Kind;
import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.StoreException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The store as one process sees it. A request takes effect even if its process has ended meanwhile. */
public final class SimStore implements ObjectStore {
    private static final long MILLI = 1_000_000L;
    private static final long DEADLINE_NANOS = 2_500 * MILLI;

    private final TierChecks checks;
    private final StoreFaults faults;
    private final Scheduler scheduler;
    private final NodeProcess process;
    private final long incarnation;
    private final SimRandom random;
    private boolean isMisconfigured;
    private int inFlight;

    public SimStore(TierChecks checks, Scheduler scheduler, NodeProcess process, SimRandom random) {
        this.checks = checks;
        this.faults = checks.faults();
        this.scheduler = scheduler;
        this.process = process;
        this.incarnation = process.incarnation();
        this.random = random;
        this.isMisconfigured = has(Kind.WRONG_BUCKET);
    }

    /** Returns the number of calls without a result. */
    public int inFlight() {
        return inFlight;
    }

    private boolean has(Kind kind) {
        return faults.has(kind, process.node());
    }

    private boolean isAlive() {
        return process.alive() && process.incarnation() == incarnation;
    }

    @Override
    public CompletableFuture<Void> put(String key, ByteBuf bytes) {
        byte[] copy = ByteBufUtil.getBytes(bytes);
        bytes.release();
        return call("put", key, true, bucket -> bucket.put(key, copy)).thenApply(version -> null);
    }

    @Override
    public CompletableFuture<String> putIf(String key, byte[] bytes, @Nullable String version) {
        return call("put if", key, true, bucket -> bucket.putIf(key, bytes, version));
    }

    @Override
    public CompletableFuture<Stored> get(String key) {
        return call("get", key, false, bucket -> {
            Bucket.Content found = bucket.get(key);
            return new Stored(received(found.bytes().clone()), found.version());
        });
    }

    @Override
    public CompletableFuture<ByteBuf> read(String key, long position, int length) {
        return call("read", key, false, bucket -> {
            byte[] all = bucket.get(key).bytes();
            if (position + length > all.length) {
                throw StoreException.tooShort(key, position + length);
            }
            return Unpooled.wrappedBuffer(received(Arrays.copyOfRange(all, (int) position, (int) position + length)));
        });
    }

    private byte[] received(byte[] bytes) {
        if (has(Kind.CORRUPTION) && bytes.length > 0 && random.nextInt(3) == 0) {
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        }
        return bytes;
    }

    @Override
    public CompletableFuture<Listing> list(String prefix, @Nullable String next) {
        return call("list", prefix, false, bucket -> bucket.list(prefix, next));
    }

    @Override
    public CompletableFuture<Void> copy(String fromKey, String toKey) {
        return call(
                        "copy",
                        toKey,
                        true,
                        bucket -> bucket.put(toKey, bucket.get(fromKey).bytes()))
                .thenApply(version -> null);
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        return call("delete", key, true, bucket -> {
                    bucket.delete(key);
                    return key;
                })
                .thenApply(deleted -> null);
    }

    private <T> CompletableFuture<T> call(String what, String key, boolean writes, Function<Bucket, T> operation) {
        CompletableFuture<T> result = new CompletableFuture<>();
        if (!isAlive()) {
            return result;
        }
        inFlight++;
        isMisconfigured &= has(Kind.WRONG_BUCKET);
        Bucket bucket = isMisconfigured ? checks.wrongBucket : checks.bucket;
        if (has(Kind.REFUSAL)) {
            fail(result, latencyNanos());
        } else if (has(Kind.HANG)) {
            fail(result, DEADLINE_NANOS);
        } else if (writes && has(Kind.LATE_WRITES) && random.nextInt(3) == 0) {
            checks.count("late writes");
            fail(result, latencyNanos());
            faults.later(random.logUniform(5 * MILLI, 6_000 * MILLI), key, () -> apply(operation, bucket));
        } else {
            scheduler.at(scheduler.now() + latencyNanos(), process.node(), what, key, () -> {
                CompletableFuture<T> outcome = apply(operation, bucket);
                if (has(Kind.LOST_RESPONSES) && random.nextInt(3) == 0) {
                    checks.count("lost responses");
                    fail(result, latencyNanos());
                } else {
                    respond(result, outcome, latencyNanos());
                }
            });
        }
        return result;
    }

    private static <T> CompletableFuture<T> apply(Function<Bucket, T> operation, Bucket bucket) {
        try {
            return CompletableFuture.completedFuture(operation.apply(bucket));
        } catch (StoreException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private long latencyNanos() {
        return random.logUniform(MILLI, has(Kind.SLOWNESS) ? DEADLINE_NANOS / 2 : 20 * MILLI);
    }

    private <T> void fail(CompletableFuture<T> result, long nanos) {
        var failure = new StoreException(StoreException.Kind.UNAVAILABLE, "the remote store did not answer");
        respond(result, CompletableFuture.failedFuture(failure), nanos);
    }

    private <T> void respond(CompletableFuture<T> result, CompletableFuture<T> outcome, long nanos) {
        if (isAlive()) {
            process.afterVirtual(nanos, "the store answers", null, () -> {
                inFlight--;
                var unused = outcome.handle((value, failure) ->
                        failure == null ? result.complete(value) : result.completeExceptionally(failure));
            });
        }
    }
}
