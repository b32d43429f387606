// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.varve.coordinator.ManualLoop;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.record.BatchHeader;
import io.varve.replication.RemoteLog;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.read.RemoteReader;
import io.varve.tiering.store.MemoryStore;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/** One node with a store in memory and a manual clock. An object has four batches, a block two, and a page three objects. */
abstract class TieringFixture {
    static final StoreException OUTAGE = new StoreException(StoreException.Kind.UNAVAILABLE, "the store is down");
    static final String PREFIX = Keys.partition(Keys.topic(new RemotePrefix(FakeLog.TOPIC, 0)), 0);
    static final String MANIFEST = Keys.manifest(PREFIX);
    static final int INTERVAL_MILLIS = 1000;
    static final int SWEEP_MILLIS = 60_000;
    static final int FULL_UPLOAD_MILLIS = 120_000;
    static final int TICK_MILLIS = 100;
    static final TieringSettings SETTINGS = new TieringSettings(
            4 * FakeLog.BATCH_BYTES,
            2 * FakeLog.BATCH_BYTES,
            3,
            8L * FakeLog.BATCH_BYTES,
            Duration.ofMillis(INTERVAL_MILLIS),
            new TieringSettings.Timers(
                    Duration.ofMillis(TICK_MILLIS),
                    Duration.ofMillis(100),
                    Duration.ofMillis(400),
                    Duration.ofMillis(500),
                    Duration.ofMillis(SWEEP_MILLIS),
                    Duration.ofMillis(FULL_UPLOAD_MILLIS)));

    final ManualLoop loop = new ManualLoop();
    final FaultyStore store = new FaultyStore(loop);
    final RemoteReader reader = new RemoteReader(store, 1 << 20, 0, Runnable::run);
    final Tiering tiering = new Tiering(loop, store, reader, SETTINGS, new SplittableRandom(1));

    private final List<FakeLog> logs = new ArrayList<>();

    /** Adds the faults that affect only some calls. */
    static final class FaultyStore extends MemoryStore {
        /** The next manifest is reported as failed, and is written only when the test runs {@link #lateWrite}. */
        boolean delaysNextManifest;

        @Nullable
        Supplier<CompletableFuture<String>> lateWrite;

        int failingPuts;
        boolean refusesDeletes;

        FaultyStore(ManualLoop clock) {
            super(clock::nowMillis);
        }

        @Override
        public CompletableFuture<Void> put(String key, ByteBuf bytes) {
            if (failingPuts > 0) {
                failingPuts--;
                bytes.release();
                return CompletableFuture.failedFuture(OUTAGE);
            }
            return super.put(key, bytes);
        }

        @Override
        public CompletableFuture<String> putIf(String key, byte[] bytes, @Nullable String version) {
            if (delaysNextManifest) {
                delaysNextManifest = false;
                lateWrite = () -> super.putIf(key, bytes, version);
                return CompletableFuture.failedFuture(OUTAGE);
            }
            return super.putIf(key, bytes, version);
        }

        @Override
        public CompletableFuture<Void> delete(String key) {
            return refusesDeletes ? CompletableFuture.failedFuture(OUTAGE) : super.delete(key);
        }
    }

    @AfterEach
    void checkMemory() {
        store.resume();
        pass(INTERVAL_MILLIS);
        assertThat(tiering.uploadBytes()).isZero();
        assertThat(logs).allSatisfy(log -> assertThat(log.unreleasedBlocks).isZero());
    }

    RemoteLog open(FakeLog log, boolean reconciles) {
        logs.add(log);
        RemoteLog remote = tiering.open(log, reconciles);
        loop.runUntilIdle();
        return remote;
    }

    RemoteLog lead(FakeLog log) {
        return open(log, false);
    }

    /** Uploads the stable records in a leader epoch that then ends. */
    FakeLog uploaded(FakeLog log) {
        lead(log).close();
        loop.runUntilIdle();
        assertThat(manifest().getEndOffset()).isEqualTo(log.stableOffset());
        return log;
    }

    void pass(int millis) {
        for (int passed = 0; passed < millis; passed += TICK_MILLIS) {
            loop.advance(TICK_MILLIS);
        }
    }

    Manifest manifest() {
        return Formats.manifest(MANIFEST, store.objects().get(MANIFEST));
    }

    /** Returns the keys of the data objects and pages in the store. */
    List<String> storedKeys() {
        return store.objects().keySet().stream()
                .filter(key -> Keys.parseObject(key) != null)
                .toList();
    }

    /** Returns the keys that the manifest and its pages list. */
    List<String> listedKeys() {
        List<String> keys = new ArrayList<>();
        for (ObjectEntry entry : manifest().getEntriesList()) {
            String key = Keys.object(PREFIX, entry);
            keys.add(key);
            if (entry.getPageEntries() > 0) {
                Formats.page(key, entry, ByteBuffer.wrap(store.objects().get(key)))
                        .forEach(object -> keys.add(Keys.object(PREFIX, object)));
            }
        }
        return keys.stream().sorted().toList();
    }

    /** Reads the batches from the log start to the remote end, as a node without a cache would. */
    List<ByteBuffer> remoteBatches() {
        List<ByteBuffer> batches = new ArrayList<>();
        try (RemoteReader fresh = new RemoteReader(store, 1 << 20, 0, Runnable::run)) {
            for (long offset = manifest().getLogStartOffset();
                    offset < manifest().getEndOffset();
                    offset++) {
                RemoteLog.Block block = fresh.read(PREFIX, offset, false).join();
                ByteBuffer bytes = block.batches().slice();
                int at = 0;
                while (BatchHeader.baseOffset(bytes, at) < offset) {
                    at += BatchHeader.sizeInBytes(bytes, at);
                }
                int size = BatchHeader.sizeInBytes(bytes, at);
                batches.add(ByteBuffer.allocate(size).put(0, bytes, at, size));
                block.release();
            }
        }
        return batches;
    }
}
