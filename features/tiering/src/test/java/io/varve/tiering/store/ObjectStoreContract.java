// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import static io.varve.tiering.store.StoreAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.tiering.check.CheckedStore;
import io.varve.tiering.store.ObjectStore.Listed;
import io.varve.tiering.store.ObjectStore.Listing;
import io.varve.tiering.store.StoreException.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What every {@link ObjectStore} must do. */
abstract class ObjectStoreContract {
    /** Returns the store of this test, which is empty at first. */
    abstract ObjectStore store();

    /** Creates an object for a listing, in the quickest way. */
    CompletableFuture<Void> plant(String key) throws Exception {
        return store().put(key, bytes("x"));
    }

    /** Makes a conditional write that competes with others. */
    CompletableFuture<String> race(String key, byte[] bytes, @Nullable String version) {
        return store().putIf(key, bytes, version);
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @Test
    void shouldReturnWhatWasPutWholeAndInRanges() {
        byte[] content = new byte[3 << 20];
        new Random(1).nextBytes(content);
        ByteBuf direct = Unpooled.directBuffer().writeBytes(content, 0, 1 << 20);
        ByteBuf parts = Unpooled.wrappedBuffer(direct, Unpooled.wrappedBuffer(content, 1 << 20, 2 << 20));

        store().put("-t_.0/0/a", parts).join();

        assertThat(direct.refCnt()).isZero();
        assertThat(store().get("-t_.0/0/a").join().bytes()).isEqualTo(content);
        for (int[] range : new int[][] {{0, 1}, {1000, 2 << 20}, {content.length - 14, 14}, {0, content.length}}) {
            ByteBuf read = store().read("-t_.0/0/a", range[0], range[1]).join();
            assertThat(ByteBufUtil.getBytes(read))
                    .isEqualTo(Arrays.copyOfRange(content, range[0], range[0] + range[1]));
            assertThat(read.release()).isTrue();
        }
    }

    @Test
    void shouldTellAMissingObjectFromATruncatedOne() {
        store().put("t/short", bytes("12345")).join();

        assertFails(Kind.NOT_FOUND, store().get("t/absent")).startsWith("the object t/absent is missing");
        assertFails(Kind.NOT_FOUND, store().read("u/absent", 0, 1));
        assertFails(Kind.CORRUPT, store().read("t/short", 3, 3)).contains("t/short", "shorter than 6 bytes");
        assertFails(Kind.CORRUPT, store().read("t/short", 0, 9));
        assertFails(Kind.CORRUPT, store().read("t/short", 7, 1));
    }

    @Test
    void shouldWriteOnlyIfTheConditionHolds() {
        String first = store().putIf("t/0/manifest", bytes("one"), null).join();
        assertFails(Kind.CONDITION_FAILED, store().putIf("t/0/manifest", bytes("other"), null));
        assertThat(store().get("t/0/manifest").join().version()).isEqualTo(first);

        String second = store().putIf("t/0/manifest", bytes("two"), first).join();
        assertFails(Kind.CONDITION_FAILED, store().putIf("t/0/manifest", bytes("stale"), first));
        assertThat(store().get("t/0/manifest").join().bytes()).isEqualTo(bytes("two"));

        store().delete("t/0/manifest").join();
        assertFails(Kind.CONDITION_FAILED, store().putIf("t/0/manifest", bytes("late"), second));
        assertFails(Kind.NOT_FOUND, store().get("t/0/manifest"));
    }

    @Test
    void shouldLetExactlyOneOfConcurrentConditionalWritersWin() {
        String version = null;
        for (int round = 0; round < 3; round++) {
            List<CompletableFuture<String>> writes = new ArrayList<>();
            for (int writer = 0; writer < 8; writer++) {
                writes.add(race("t/0/manifest", bytes(round + "-" + writer), version));
            }
            List<Integer> winners = IntStream.range(0, 8)
                    .filter(writer -> writes.get(writer)
                            .handle((won, lost) -> lost == null)
                            .join())
                    .boxed()
                    .toList();

            assertThat(winners).hasSize(1);
            assertThat(store().get("t/0/manifest").join().bytes()).isEqualTo(bytes(round + "-" + winners.get(0)));
            version = writes.remove((int) winners.get(0)).join();
            writes.forEach(lost -> assertFails(Kind.CONDITION_FAILED, lost));
        }
    }

    @Test
    void shouldListOneLevelInOrder() {
        for (String key : List.of("store", "t.10/0/a", "t.1/restore", "t.1/1/a", "t.1/0/b", "t.1/0/a")) {
            store().put(key, bytes("abc")).join();
        }

        assertThat(list("")).extracting(Listed::key).containsExactly("store", "t.1/", "t.10/");
        assertThat(list("t.1/")).extracting(Listed::key).containsExactly("t.1/0/", "t.1/1/", "t.1/restore");
        assertThat(list("t.1/0/")).extracting(Listed::sizeBytes).containsExactly(3L, 3L);
        assertThat(list("t.1/0/")).allMatch(object -> object.modifiedMillis() > 0);
        assertThat(list("absent/")).isEmpty();
    }

    @Test
    void shouldListEveryObjectOnceWhileEarlierPagesAreDeleted() throws Exception {
        List<String> keys =
                IntStream.range(0, 1010).mapToObj("t/0/%05d"::formatted).toList();
        for (int from = 0; from < keys.size(); from += 101) {
            List<CompletableFuture<Void>> puts = new ArrayList<>();
            for (String key : keys.subList(from, from + 101)) {
                puts.add(plant(key));
            }
            puts.forEach(CompletableFuture::join);
        }

        Listing first = store().list("t/0/", null).join();
        store().delete(keys.get(0)).join();
        store().delete(keys.get(999)).join();
        Listing second = store().list("t/0/", first.next()).join();

        assertThat(first.entries()).extracting(Listed::key).isEqualTo(keys.subList(0, 1000));
        assertThat(second.entries()).extracting(Listed::key).isEqualTo(keys.subList(1000, 1010));
        assertThat(second.next()).isNull();
    }

    @Test
    void shouldCopyAnObjectThatOutlivesItsSource() {
        store().put("old.0/0/a", bytes("content")).join();
        store().put("new.0/0/a", bytes("an earlier attempt")).join();

        store().copy("old.0/0/a", "new.0/0/a").join();
        store().delete("old.0/0/a").join();
        store().delete("old.0/0/a").join();

        assertThat(store().get("new.0/0/a").join().bytes()).isEqualTo(bytes("content"));
        assertThat(list("old.0/0/")).isEmpty();
        assertFails(Kind.NOT_FOUND, store().copy("old.0/0/a", "new.0/0/b")).contains("old.0/0/a");
    }

    @Test
    void shouldPassTheProbeAndKeepItsFirstId() {
        CheckedStore checked = new CheckedStore(store(), Optional::empty);

        assertThat(checked.identify(new UUID(1, 1)).join()).isEqualTo(new UUID(1, 1));
        assertThat(checked.identify(new UUID(2, 2)).join()).isEqualTo(new UUID(1, 1));
        assertThat(list("")).extracting(Listed::key).containsExactly("store");
    }

    List<Listed> list(String prefix) {
        Listing listing = store().list(prefix, null).join();
        assertThat(listing.next()).isNull();
        return listing.entries();
    }
}
