// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.check;

import static io.varve.tiering.store.StoreException.on;

import io.netty.buffer.ByteBuf;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.StoreIdentity;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.ObjectStore;
import io.varve.tiering.store.StoreException;
import io.varve.tiering.store.StoreException.Kind;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes calls on only to the cluster's own store (O1). The store's id is read before the first call, again after a failure, and before the absence of
 * an object is believed. The first write also waits for the probe, which shows that the store honours both conditions. It has no thread or clock.
 * <i>Thread-safe.</i>
 */
public final class CheckedStore implements ObjectStore {
    private static final String WRONG_VERSION = "\"00000000000000000000000000000000\"";
    private static final CompletableFuture<@Nullable Void> PASSED = CompletableFuture.completedFuture(null);

    private final ObjectStore store;
    private final Supplier<Optional<UUID>> expectedId;
    // Each holds the latest check, which concurrent calls share.
    private final AtomicReference<@Nullable CompletableFuture<UUID>> identified = new AtomicReference<>();
    private final AtomicReference<@Nullable CompletableFuture<UUID>> probed = new AtomicReference<>();

    /** @param expectedId the store id in the metadata; without one, any store can be read, and any that has an id can be written */
    public CheckedStore(ObjectStore store, Supplier<Optional<UUID>> expectedId) {
        this.store = store;
        this.expectedId = expectedId;
    }

    /**
     * Reads the store's id and probes the store.
     *
     * @param idIfAbsent the id for a store that has none, provided that the metadata expects none; null to fail instead
     */
    public CompletableFuture<UUID> identify(@Nullable UUID idIfAbsent) {
        if (idIfAbsent == null || expectedId.get().isPresent()) {
            return probe();
        }
        byte[] identity = Formats.encode(
                Formats.Type.STORE,
                StoreIdentity.newBuilder().setStoreId(Uuids.toBytes(idIfAbsent)).build());
        // The read comes first, because some stores create a misspelt bucket at the first write.
        return store.get(Keys.STORE)
                .thenApply(Stored::version)
                .exceptionallyCompose(on(Kind.NOT_FOUND, () -> store.putIf(Keys.STORE, identity, null)))
                .exceptionallyCompose(on(Kind.CONDITION_FAILED, () -> CompletableFuture.completedFuture("")))
                .thenCompose(version -> probe());
    }

    /** Rewrites the store object with its own bytes under two false conditions, which changes nothing even if they are ignored. */
    private CompletableFuture<UUID> probe() {
        return readIdentity().thenCompose(identity -> {
            UUID id = idOf(identity);
            return requireRefused(identity, null, "If-None-Match")
                    .thenCompose(refused -> requireRefused(identity, WRONG_VERSION, "If-Match"))
                    .thenApply(refused -> id);
        });
    }

    private CompletableFuture<Boolean> requireRefused(Stored identity, @Nullable String version, String condition) {
        return store.putIf(Keys.STORE, identity.bytes(), version)
                .<Boolean>thenApply(written -> {
                    throw StoreException.noConditionalWrites(store, "ignores " + condition);
                })
                .exceptionallyCompose(on(Kind.CONDITION_FAILED, () -> CompletableFuture.completedFuture(true)));
    }

    private CompletableFuture<Stored> readIdentity() {
        return store.get(Keys.STORE).exceptionallyCompose(on(Kind.NOT_FOUND, () -> {
            throw new StoreException(
                    Kind.MISCONFIGURED,
                    "the remote store " + store + " has no object \"" + Keys.STORE + "\", so it is not the cluster's"
                            + " store; give all nodes the same bucket or shared directory in remote.url");
        }));
    }

    /** Returns the id, if the metadata expects it or none. */
    private UUID idOf(Stored identity) {
        StoreIdentity decoded = Formats.decode(
                Formats.Type.STORE, StoreIdentity.parser(), Keys.STORE, ByteBuffer.wrap(identity.bytes()));
        if (!Uuids.isUuid(decoded.getStoreId())) {
            throw StoreException.corrupt(Keys.STORE, "it has no id");
        }
        UUID id = Uuids.fromBytes(decoded.getStoreId());
        UUID expected = expectedId.get().orElse(id);
        if (!id.equals(expected)) {
            throw new StoreException(
                    Kind.MISCONFIGURED,
                    "the remote store " + store + " has the id " + Uuids.toText(id) + ", but the cluster's store has "
                            + Uuids.toText(expected) + "; correct remote.url on this node");
        }
        return id;
    }

    /** Returns the latest check, or starts another if that one failed or found an id that is no longer expected. */
    private CompletableFuture<UUID> shared(
            AtomicReference<@Nullable CompletableFuture<UUID>> latest, Supplier<CompletableFuture<UUID>> check) {
        CompletableFuture<UUID> known = latest.get();
        if (known != null && !known.isDone()) {
            return known;
        }
        UUID id = known == null || known.isCompletedExceptionally() ? null : known.getNow(null);
        if (id != null && id.equals(expectedId.get().orElse(id))) {
            return CompletableFuture.completedFuture(id);
        }
        CompletableFuture<UUID> started = check.get();
        latest.set(started);
        return started;
    }

    private CompletableFuture<?> mayRead() {
        return expectedId.get().isEmpty()
                ? PASSED
                : shared(identified, () -> readIdentity().thenApply(this::idOf));
    }

    private CompletableFuture<?> mayWrite() {
        return mayRead().thenCompose(passed -> shared(probed, this::probe));
    }

    /** A store that was emptied, unmounted or replaced since the last check also has no such object. */
    private CompletableFuture<?> confirmAbsence() {
        identified.set(null);
        return mayRead();
    }

    private <T> CompletableFuture<T> after(CompletableFuture<?> check, Supplier<CompletableFuture<T>> call) {
        return check.thenCompose(passed -> call.get().exceptionallyCompose(failure -> {
            Kind kind = StoreException.of(failure).kind();
            if (kind == Kind.UNAVAILABLE || kind == Kind.MISCONFIGURED) {
                identified.set(null); // Another store may answer after the outage.
            }
            return (kind == Kind.NOT_FOUND ? confirmAbsence() : PASSED)
                    .thenCompose(confirmed -> CompletableFuture.<T>failedFuture(failure));
        }));
    }

    @Override
    public CompletableFuture<Void> put(String key, ByteBuf bytes) {
        return after(mayWrite(), () -> store.put(key, bytes.retain())).whenComplete((done, failure) -> bytes.release());
    }

    @Override
    public CompletableFuture<String> putIf(String key, byte[] bytes, @Nullable String version) {
        return after(mayWrite(), () -> store.putIf(key, bytes, version));
    }

    @Override
    public CompletableFuture<Stored> get(String key) {
        return after(mayRead(), () -> store.get(key));
    }

    @Override
    public CompletableFuture<ByteBuf> read(String key, long position, int length) {
        return after(mayRead(), () -> store.read(key, position, length));
    }

    @Override
    public CompletableFuture<Listing> list(String prefix, @Nullable String next) {
        return after(mayRead(), () -> store.list(prefix, next))
                .thenCompose(listing ->
                        (listing.entries().isEmpty() ? confirmAbsence() : PASSED).thenApply(confirmed -> listing));
    }

    @Override
    public CompletableFuture<Void> copy(String fromKey, String toKey) {
        return after(mayWrite(), () -> store.copy(fromKey, toKey));
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        return after(mayWrite(), () -> store.delete(key));
    }

    @Override
    public String toString() {
        return store.toString();
    }
}
