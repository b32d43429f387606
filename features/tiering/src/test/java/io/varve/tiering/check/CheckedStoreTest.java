// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.check;

import static io.varve.tiering.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.proto.Uuids;
import io.varve.tiering.store.MemoryStore;
import io.varve.tiering.store.StoreException;
import io.varve.tiering.store.StoreException.Kind;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** O1. */
class CheckedStoreTest {
    private static final UUID OURS = new UUID(1, 1);
    private static final UUID THEIRS = new UUID(2, 2);
    private static final byte[] BYTES = {1};

    private final MemoryStore store = new MemoryStore();
    private final CheckedStore checked = new CheckedStore(store, () -> Optional.of(OURS));

    private void become(UUID id) {
        store.objects().clear();
        new CheckedStore(store, Optional::empty).identify(id).join();
        store.calls().clear();
    }

    @Test
    void shouldCheckOnceForAllCalls() {
        become(OURS);
        store.hold();
        CompletableFuture<?> both = CompletableFuture.allOf(checked.put("a", BYTES), checked.put("b", BYTES));
        store.resume();
        assertThat(both).isCompleted();
        assertThat(store.calls()).filteredOn("putIf store"::equals).hasSize(2);
        store.calls().clear();

        checked.get("a").join();
        checked.delete("a").join();

        assertThat(store.calls()).containsExactly("get a", "delete a");
    }

    @Test
    void shouldLeaveAnotherStoreAlone() {
        become(THEIRS);
        ByteBuf bytes = Unpooled.wrappedBuffer(BYTES);

        assertFails(Kind.MISCONFIGURED, checked.put("a", bytes))
                .isEqualTo("the remote store memory has the id " + Uuids.toText(THEIRS)
                        + ", but the cluster's store has " + Uuids.toText(OURS) + "; correct remote.url on this node");
        assertFails(Kind.MISCONFIGURED, checked.delete("a"));
        assertFails(Kind.MISCONFIGURED, checked.identify(OURS));

        assertThat(store.calls()).containsOnly("get store");
        assertThat(bytes.refCnt()).isZero();
    }

    @Test
    void shouldNotTakeAnEmptiedStoreForMissingObjects() {
        become(OURS);
        assertFails(Kind.NOT_FOUND, checked.get("t/0/manifest"));

        store.objects().clear();
        assertFails(Kind.MISCONFIGURED, checked.get("t/0/manifest")).contains("has no object \"store\"");
        assertFails(Kind.MISCONFIGURED, checked.identify(OURS));
        assertThat(store.objects()).isEmpty();

        become(OURS);
        assertThat(checked.list("t/0/", null).join().entries()).isEmpty();
        store.objects().clear();
        assertFails(Kind.MISCONFIGURED, checked.list("t/0/", null));
    }

    @Test
    void shouldNoticeAnotherStoreAfterAnOutage() {
        become(OURS);
        checked.put("a", BYTES).join();
        store.failWith(new StoreException(Kind.UNAVAILABLE, "down"));
        assertFails(Kind.UNAVAILABLE, checked.put("b", BYTES));

        store.failWith(null);
        become(THEIRS);

        assertFails(Kind.MISCONFIGURED, checked.put("b", BYTES));
    }

    @Test
    void shouldRecoverWithTheNextCallIfItsFirstCheckMetAnOutage() {
        become(OURS);
        store.failWith(new StoreException(Kind.UNAVAILABLE, "down"));
        assertFails(Kind.UNAVAILABLE, checked.put("a", BYTES));

        store.failWith(null);

        assertThat(checked.put("a", BYTES)).isCompleted();
    }

    @Test
    void shouldAgreeOnOneIdWhenTwoNodesCreateIt() {
        store.hold();
        CompletableFuture<UUID> first = new CheckedStore(store, Optional::empty).identify(OURS);
        CompletableFuture<UUID> second = new CheckedStore(store, Optional::empty).identify(THEIRS);
        store.resume();

        assertThat(first).isCompletedWithValue(OURS);
        assertThat(second).isCompletedWithValue(OURS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"If-Match", "If-None-Match"})
    void shouldWriteNothingToAStoreThatIgnoresACondition(String ignored) {
        become(OURS);
        MemoryStore careless = new MemoryStore() {
            @Override
            public CompletableFuture<String> putIf(String key, byte[] bytes, @Nullable String version) {
                return ignored.equals(version == null ? "If-None-Match" : "If-Match")
                        ? put(key, bytes).thenApply(done -> "1")
                        : super.putIf(key, bytes, version);
            }
        };
        careless.objects().putAll(store.objects());

        assertFails(Kind.MISCONFIGURED, new CheckedStore(careless, () -> Optional.of(OURS)).put("a", BYTES))
                .isEqualTo(
                        "the remote store memory ignores " + ignored + ", so two leaders could overwrite each other's"
                                + " records; use a store that supports conditional writes");
        assertThat(careless.objects()).containsOnlyKeys("store");
        assertThat(careless.objects().get("store")).isEqualTo(store.objects().get("store"));
    }
}
