// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A strongly consistent store of objects, whose keys are paths such as {@code a/b/c}. No method blocks or throws. Every future completes, on any
 * thread and possibly before it is returned, and it fails only with a {@link StoreException}; {@link StoreException#of} unwraps it. Nothing is
 * retried. A write that fails as {@code UNAVAILABLE} may have taken effect, or may still do so later. <i>Thread-safe.</i>
 */
public interface ObjectStore {
    /** The largest object that {@link #get} returns. */
    int GET_BYTES_MAX = 32 << 20;

    /** A whole object. Its version is opaque, and is equal for equal bytes or changes with every write. */
    @SuppressWarnings("ArrayRecordComponent")
    record Stored(byte[] bytes, String version) {}

    /**
     * An object, or a directory, whose key ends with a slash and whose numbers are 0.
     *
     * @param key the whole key, including the prefix that was listed
     * @param modifiedMillis when it was written, by the store's clock
     */
    record Listed(String key, long sizeBytes, long modifiedMillis) {
        public boolean isDirectory() {
            return key.endsWith("/");
        }
    }

    /**
     * At most 1,000 entries, in the order of their keys. It can be empty although more follow.
     *
     * @param next continues the listing; null at its end
     */
    record Listing(List<Listed> entries, @Nullable String next) {}

    /** Writes the readable bytes unconditionally. The store takes over the caller's reference, and releases it whatever the outcome. */
    CompletableFuture<Void> put(String key, ByteBuf bytes);

    default CompletableFuture<Void> put(String key, byte[] bytes) {
        return put(key, Unpooled.wrappedBuffer(bytes));
    }

    /**
     * Writes an object only if it has this version (If-Match), or with a null version only if it does not exist (If-None-Match). Returns the new
     * version, or fails as {@code CONDITION_FAILED}, also if the object to replace is missing.
     */
    CompletableFuture<String> putIf(String key, byte[] bytes, @Nullable String version);

    /** Reads a whole object into the heap. Fails as {@code NOT_FOUND}, or as {@code CORRUPT} if it exceeds {@link #GET_BYTES_MAX}. */
    CompletableFuture<Stored> get(String key);

    /**
     * Reads exactly {@code length} bytes, at least 1, into a buffer that the caller must release. Fails as {@code NOT_FOUND}, or as {@code CORRUPT}
     * if the object is too short.
     */
    CompletableFuture<ByteBuf> read(String key, long position, int length);

    /**
     * Lists the objects and directories directly under a prefix, which is empty or ends with a slash. Some stores keep listing a directory after its
     * last object was deleted.
     *
     * @param next null to begin, and then {@link Listing#next}
     */
    CompletableFuture<Listing> list(String prefix, @Nullable String next);

    /** Copies an object within the store, and replaces the target. Fails as {@code NOT_FOUND} if the source is missing. */
    CompletableFuture<Void> copy(String fromKey, String toKey);

    /** Deletes an object. It succeeds if the object is missing. */
    CompletableFuture<Void> delete(String key);
}
