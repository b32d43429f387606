// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A store for tests. A call takes effect and completes at once, unless calls are held. <i>Not thread-safe.</i> */
public class MemoryStore implements ObjectStore {
    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final Map<String, Long> modifiedMillis = new HashMap<>();
    private final Queue<Runnable> held = new ArrayDeque<>();
    private final List<String> calls = new ArrayList<>();
    private final List<ByteBuf> buffers = new ArrayList<>();
    private final LongSupplier clockMillis;
    private long readBytes;
    private boolean isHolding;
    private @Nullable StoreException failure;

    public MemoryStore() {
        this(() -> 0);
    }

    public MemoryStore(LongSupplier clockMillis) {
        this.clockMillis = clockMillis;
    }

    /** The content, which a test may change. */
    public NavigableMap<String, byte[]> objects() {
        return objects;
    }

    /** The calls so far, such as {@code "get a/manifest"}. A test may clear the list. */
    public List<String> calls() {
        return calls;
    }

    /** The bytes that {@link #read} has returned. */
    public long readBytes() {
        return readBytes;
    }

    /** The bytes that {@link #read} has returned and that are not released yet. */
    public long unreleasedBytes() {
        buffers.removeIf(buffer -> buffer.refCnt() == 0);
        return buffers.stream().mapToLong(ByteBuf::capacity).sum();
    }

    /** Makes every call fail without effect, or with null succeed again. */
    public void failWith(@Nullable StoreException next) {
        failure = next;
    }

    /** Makes later calls wait for {@link #runOne} or {@link #resume}. */
    public void hold() {
        isHolding = true;
    }

    public int heldCalls() {
        return held.size();
    }

    /** Runs the oldest held call, and returns false if there is none. */
    public boolean runOne() {
        Runnable call = held.poll();
        if (call != null) {
            call.run();
        }
        return call != null;
    }

    /** Runs the held calls and those that they cause, and holds no more. */
    public void resume() {
        while (!held.isEmpty()) {
            runOne();
        }
        isHolding = false;
    }

    private <T> CompletableFuture<T> call(String name, Supplier<T> effect) {
        calls.add(name);
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable call = () -> {
            try {
                if (failure != null) {
                    throw failure;
                }
                result.complete(effect.get());
            } catch (StoreException e) {
                result.completeExceptionally(e);
            }
        };
        if (isHolding) {
            held.add(call);
        } else {
            call.run();
        }
        return result;
    }

    private String write(String key, byte[] bytes) {
        objects.put(key, bytes.clone());
        modifiedMillis.put(key, clockMillis.getAsLong());
        return key;
    }

    private byte[] existing(String key) {
        byte[] bytes = objects.get(key);
        if (bytes == null) {
            throw StoreException.notFound(key);
        }
        return bytes;
    }

    private static String versionOf(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    @Override
    public CompletableFuture<Void> put(String key, ByteBuf bytes) {
        byte[] copy = ByteBufUtil.getBytes(bytes);
        bytes.release();
        return call("put " + key, () -> write(key, copy)).thenApply(done -> null);
    }

    @Override
    public CompletableFuture<String> putIf(String key, byte[] bytes, @Nullable String version) {
        return call("putIf " + key, () -> {
            if (!Objects.equals(version, objects.containsKey(key) ? versionOf(existing(key)) : null)) {
                throw StoreException.conditionFailed(key);
            }
            write(key, bytes);
            return versionOf(bytes);
        });
    }

    @Override
    public CompletableFuture<Stored> get(String key) {
        return call("get " + key, () -> new Stored(existing(key).clone(), versionOf(existing(key))));
    }

    @Override
    public CompletableFuture<ByteBuf> read(String key, long position, int length) {
        return call("read " + key + " " + position, () -> {
            if (position + length > existing(key).length) {
                throw StoreException.tooShort(key, position + length);
            }
            ByteBuf bytes =
                    Unpooled.wrappedBuffer(Arrays.copyOfRange(existing(key), (int) position, (int) position + length));
            unreleasedBytes(); // which forgets the released buffers
            buffers.add(bytes);
            readBytes += length;
            return bytes;
        });
    }

    @Override
    public CompletableFuture<Listing> list(String prefix, @Nullable String next) {
        return call("list " + prefix, () -> {
            List<Listed> entries = new ArrayList<>();
            String key = objects.ceilingKey(next == null ? prefix : next);
            while (key != null && key.startsWith(prefix)) {
                if (entries.size() == BlockingStore.LISTING_ENTRIES_MAX) {
                    return new Listing(entries, key);
                }
                int slash = key.indexOf('/', prefix.length());
                entries.add(
                        slash < 0
                                ? new Listed(key, existing(key).length, modifiedMillis.getOrDefault(key, 0L))
                                : new Listed(key.substring(0, slash + 1), 0, 0));
                key = objects.higherKey(slash < 0 ? key : key.substring(0, slash + 1) + Character.MAX_VALUE);
            }
            return new Listing(entries, null);
        });
    }

    @Override
    public CompletableFuture<Void> copy(String fromKey, String toKey) {
        return call("copy " + fromKey, () -> write(toKey, existing(fromKey))).thenApply(done -> null);
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        return call("delete " + key, () -> objects.remove(key) != null).thenApply(done -> null);
    }

    @Override
    public String toString() {
        return "memory";
    }
}
