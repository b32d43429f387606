// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.netty.buffer.Unpooled;
import io.varve.broker.fixture.TestBatch;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.record.TransactionMarker;
import io.varve.storage.AbortedRange;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** O25: compares the cuts of random logs with a model. */
class PartitionCutTest {
    private static final int SEEDS = Integer.getInteger("seeds", 150);

    @Test
    void shouldShowExactlyTheRecordsThatWereCommittedAtTheCut() {
        for (int seed = 0; seed < SEEDS; seed++) {
            assertThatCode(new Trial(seed)::run).as("seed " + seed).doesNotThrowAnyException();
        }
    }

    private static final class Trial {
        private final SplittableRandom random;
        private final BackupWorld world;
        private final boolean isCompacted;
        private final List<ByteBuffer> log = new ArrayList<>();
        private final List<AbortedRange> aborted = new ArrayList<>();

        /** The base offsets of the batches of each open transaction, by producer id. */
        private final Map<Long, List<Long>> open = new TreeMap<>();

        /** The base offsets of the batches that the copy must show. */
        private final TreeSet<Long> expected = new TreeSet<>();

        private long end;
        private long stable;
        private long cut = Long.MAX_VALUE;

        Trial(int seed) {
            random = new SplittableRandom(seed);
            world = new BackupWorld(seed);
            isCompacted = random.nextBoolean();
        }

        void run() {
            Bucket.numbers(random.nextInt(30)).forEach(i -> write());
            stable = open.values().stream().mapToLong(all -> all.get(0)).min().orElse(end);
            Bucket.numbers(random.nextInt(3)).forEach(i -> write()); // The two offsets are not read at once.
            cut = end;
            Bucket.numbers(random.nextInt(10)).forEach(i -> write());
            List.copyOf(open.keySet()).forEach(this::endTransaction);
            long start = random.nextInt(3) == 0 ? random.nextLong(end + 1) : 0;
            Manifest source = upload(isCompacted ? compact() : log, start);
            UUID topic = new UUID(1, 1);
            String to = Bucket.directory(new RemotePrefix(topic, 0), 0);
            Manifest copy = copyRepeatedly(source, to);

            assertThat(copy.getLogStartOffset()).isEqualTo(start);
            assertThat(copy.getEndOffset()).isBetween(Math.max(start, cut), Math.max(start, cut + 3));
            List<ByteBuffer> batches = new ArrayList<>();
            assertThat(readByFooters(to, copy.getEntriesList(), batches).tailSet(start))
                    .isEqualTo(expected.tailSet(start));
            assertThat(readByMarkers(batches, start, copy.getEndOffset())).isEqualTo(expected.tailSet(start));
            if (isCompacted) {
                load(topic);
                assertThat(readByMarkers(world.log, world.logStart, copy.getEndOffset()))
                        .isEqualTo(expected.tailSet(start));
            }
        }

        /** Producer 0 has no transactions. */
        private void write() {
            long producer = random.nextInt(4);
            if (producer > 0 && random.nextInt(3) == 0) {
                endTransaction(producer);
                return;
            }
            ByteBuffer batch = ByteBuffer.wrap(TestBatch.of(1 + random.nextInt(3), 1));
            if (producer > 0) {
                BatchHeader.setProducer(batch, 0, producer, (short) 0, 0, true);
                open.computeIfAbsent(producer, id -> new ArrayList<>()).add(end);
            } else if (end < cut) {
                expected.add(end);
            }
            append(batch);
        }

        private void endTransaction(long producer) {
            boolean isCommit = random.nextBoolean();
            List<Long> offsets = open.remove(producer);
            if (offsets != null && !isCommit) {
                aborted.add(new AbortedRange(producer, offsets.get(0), end));
            } else if (offsets != null && end < cut) {
                expected.addAll(offsets);
            }
            append(new TransactionMarker(producer, (short) 0, isCommit, 0).encode(0));
        }

        private void append(ByteBuffer batch) {
            BatchHeader.assign(batch, 0, end, 0);
            end = BatchHeader.nextOffset(batch, 0);
            log.add(batch);
        }

        /** Empties some batches, and merges adjacent empty ones. */
        private List<ByteBuffer> compact() {
            List<ByteBuffer> left = new ArrayList<>();
            for (ByteBuffer batch : log) {
                long base = BatchHeader.baseOffset(batch, 0);
                if (BatchHeader.isControl(batch, 0) || random.nextBoolean()) {
                    left.add(batch);
                    continue;
                }
                expected.remove(base);
                if (!left.isEmpty() && BatchHeader.recordCount(left.get(left.size() - 1), 0) == 0) {
                    base = BatchHeader.baseOffset(left.remove(left.size() - 1), 0);
                }
                left.add(BatchFilter.empty(base, BatchHeader.nextOffset(batch, 0), 0, BatchTimes.NO_TIMESTAMP));
            }
            return left;
        }

        private Manifest upload(List<ByteBuffer> batches, long start) {
            List<ObjectEntry> entries = new ArrayList<>();
            for (int i = 0; i < batches.size(); ) {
                var writer = new DataObjectWriter(BatchHeader.baseOffset(batches.get(i), 0), 200);
                do {
                    ByteBuffer batch = batches.get(i++);
                    writer.add(
                            Unpooled.wrappedBuffer(batch),
                            aborted.stream()
                                    .filter(range -> range.firstOffset() < BatchHeader.nextOffset(batch, 0)
                                            && range.markerOffset() >= writer.endOffset())
                                    .toList());
                } while (i < batches.size() && random.nextInt(3) > 0);
                DataObjectWriter.Finished object = writer.finish(0, i, 0);
                entries.add(object.entry());
                if (object.entry().getEndOffset() > start) {
                    world.await(world.store.put(Keys.object("from/", object.entry()), object.bytes()));
                }
            }
            entries.removeIf(entry -> entry.getEndOffset() <= start);
            for (int i = 0; i + 3 <= entries.size() && random.nextInt(4) > 0; i++) {
                Formats.NewPage page = Formats.newPage(entries.subList(i, i + 3), 0, i);
                world.store.objects().put(Keys.object("from/", page.entry()), page.bytes());
                entries.subList(i, i + 3).clear();
                entries.add(i, page.entry());
            }
            return Manifest.newBuilder()
                    .setSequence(1)
                    .setLogStartOffset(start)
                    .setEndOffset(end)
                    .addAllEntries(entries)
                    .build();
        }

        /** One attempt is abandoned, and then two run at once. */
        private Manifest copyRepeatedly(Manifest source, String to) {
            var unused = attempt(source, to);
            world.failOver();
            world.chargedBytes = 0;
            var first = attempt(source, to);
            Manifest copy = world.await(attempt(source, to));
            assertThat(world.await(first)).isEqualTo(copy);
            assertThat(world.chargedBytes).isZero();
            return world.await(world.bucket().manifest(to));
        }

        private CompletableFuture<Manifest> attempt(Manifest source, String to) {
            var cutter = new PartitionCut(world.bucket(), world, random, "from/", to, stable, cut);
            var origin = new PartitionCopy.Source(
                    "from/", () -> CompletableFuture.completedFuture(source), cutter::hasWritten, cutter::run);
            var copy = new PartitionCopy(world.bucket(), origin, to, 2, random, bytes -> {}).run(cut);
            for (int steps = random.nextInt(25); steps > 0 && !copy.isDone(); steps--) {
                world.step();
            }
            return copy;
        }

        private void load(UUID topic) {
            var spec =
                    NewTopicSpec.of("table", 1, 1, Map.of("cleanup.policy", "compact", TieringConfigs.ENABLE, "true"));
            UUID store = world.await(world.bucket().storeId());
            world.backups.close();
            world.await(world.controller.beginRestore(spec, topic, new RemotePrefix(new UUID(2, 2), 0), store));
            world.await(world.controller.loadRestore(topic, 0));
            var loader = new RestoreLoader(world.bucket(), world);
            loader.tick();
            world.await(world.bucket().after(1));
            assertThat(loader.warning()).isEmpty();
        }

        /** Reads as a read_committed consumer that fetches one batch at a time. */
        private TreeSet<Long> readByFooters(String to, List<ObjectEntry> entries, List<ByteBuffer> all) {
            TreeSet<Long> shown = new TreeSet<>();
            for (ObjectEntry entry : entries) {
                if (entry.getPageEntries() > 0) {
                    shown.addAll(readByFooters(to, world.await(world.bucket().page(to, entry)), all));
                    continue;
                }
                ByteBuffer object = ByteBuffer.wrap(world.store.objects().get(Keys.object(to, entry)));
                ByteBuffer batches = Formats.batches("", entry, object);
                var ranges = Formats.footer("", entry, object.position(batches.limit()))
                        .getAbortedList();
                for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
                    ByteBuffer batch = batches.slice(at, BatchHeader.sizeInBytes(batches, at));
                    long offset = BatchHeader.baseOffset(batch, 0);
                    all.add(batch);
                    if (hasRecords(batch)
                            && ranges.stream()
                                    .noneMatch(range -> range.getProducerId() == BatchHeader.producerId(batch, 0)
                                            && range.getFirstOffset() <= offset
                                            && offset <= range.getMarkerOffset())) {
                        shown.add(offset);
                    }
                }
            }
            return shown;
        }
    }

    /** Reads as a replica that rebuilds its transactions. The log must have no gap and no open transaction. */
    private static Set<Long> readByMarkers(List<ByteBuffer> batches, long start, long end) {
        TreeSet<Long> shown = new TreeSet<>();
        Map<Long, List<Long>> open = new HashMap<>();
        long next = batches.isEmpty() ? start : Math.min(start, BatchHeader.baseOffset(batches.get(0), 0));
        for (ByteBuffer batch : batches) {
            assertThat(BatchHeader.baseOffset(batch, 0)).isEqualTo(next);
            long producer = BatchHeader.producerId(batch, 0);
            if (BatchHeader.isControl(batch, 0)) {
                List<Long> offsets = open.remove(producer);
                if (offsets != null
                        && Objects.requireNonNull(TransactionMarker.decode(batch, 0))
                                .commit()) {
                    shown.addAll(offsets);
                }
            } else if (BatchHeader.isTransactional(batch, 0)) {
                open.computeIfAbsent(producer, id -> new ArrayList<>()).add(next);
            } else if (hasRecords(batch)) {
                shown.add(next);
            }
            next = BatchHeader.nextOffset(batch, 0);
        }
        assertThat(open).isEmpty();
        assertThat(next).isEqualTo(end);
        return shown.tailSet(start);
    }

    private static boolean hasRecords(ByteBuffer batch) {
        return !BatchHeader.isControl(batch, 0) && BatchHeader.recordCount(batch, 0) > 0;
    }
}
