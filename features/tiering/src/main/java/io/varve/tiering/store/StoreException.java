// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import io.varve.broker.error.BrokerException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A failed call of an {@link ObjectStore}, or an object that cannot be decoded. The message is one sentence for an operator. */
public final class StoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kinds of failure that callers handle differently. */
    public enum Kind {
        /** The store answered, and does not have the object. */
        NOT_FOUND,
        /** A conditional write had no effect, because the object has another version. */
        CONDITION_FAILED,
        /** The object is damaged, or has a format that this release cannot read. */
        CORRUPT,
        /** The store is unreachable, slow, overloaded or full. The outcome of a write is unknown. */
        UNAVAILABLE,
        /** The bucket, the credentials, the region or the store itself is wrong (O1), which an operator must correct. */
        MISCONFIGURED
    }

    private final Kind kind;

    public StoreException(Kind kind, String message) {
        this(kind, message, null);
    }

    public StoreException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the failure of a future as a StoreException. Anything unexpected counts as {@code UNAVAILABLE}. */
    public static StoreException of(Throwable failure) {
        Throwable cause = BrokerException.unwrap(failure);
        return cause instanceof StoreException known
                ? known
                : new StoreException(Kind.UNAVAILABLE, "a call of the remote store failed: " + cause, cause);
    }

    /** Whether a future has failed because an object is missing or corrupt. */
    public static boolean isDamage(Throwable failure) {
        Kind kind = of(failure).kind;
        return kind == Kind.NOT_FOUND || kind == Kind.CORRUPT;
    }

    /** For {@code exceptionallyCompose}: recovers from one kind of failure, and passes on the others. */
    public static <T> Function<Throwable, CompletableFuture<T>> on(Kind kind, Supplier<CompletableFuture<T>> instead) {
        return failure -> of(failure).kind == kind ? instead.get() : CompletableFuture.failedFuture(failure);
    }

    public static StoreException notFound(String key) {
        return new StoreException(
                Kind.NOT_FOUND,
                "the object " + key
                        + " is missing from the remote store; restore it from an earlier version or a copy of"
                        + " the bucket");
    }

    /** @param why continues "the object is corrupt:" */
    public static StoreException corrupt(String key, String why) {
        return new StoreException(
                Kind.CORRUPT,
                "the object " + key + " in the remote store is corrupt: " + why
                        + "; restore it from an earlier version or a copy of the bucket");
    }

    public static StoreException tooShort(String key, long neededBytes) {
        return corrupt(key, "it is shorter than " + neededBytes + " bytes");
    }

    public static StoreException noConditionalWrites(Object store, String how) {
        return new StoreException(
                Kind.MISCONFIGURED,
                "the remote store " + store + " " + how + ", so two leaders could overwrite each other's records; use a"
                        + " store that supports conditional writes");
    }

    public static StoreException conditionFailed(String key) {
        return new StoreException(
                Kind.CONDITION_FAILED, "another writer has changed the object " + key + " in the remote store");
    }
}
