// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Batches.at;
import static io.varve.storage.Batches.produced;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.PartitionLog.Scrubbed;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ScrubTest extends LogFixture {
    private static final LogSettings SETTINGS =
            LogSettings.DEFAULT.withSegmentSizeBytes(450).withIndexIntervalBytes(1);

    private final Directories.Listener listener = new Directories.Listener();

    @BeforeEach
    void write() throws Exception {
        create(SETTINGS);
        appendPairs(1, 12);
        log.writeProducerSnapshot(24, ByteBuffer.allocate(100));
        log.checkpointHighWatermark(24);
        directory.checkpoint();
        log.attach(listener);
    }

    /** A whole pass; what it repaired. */
    private int pass(int maxBytes) throws LogException {
        int repaired = 0;
        long bytes = 0;
        Scrubbed step = log.scrub(0, maxBytes);
        for (int steps = 0; ; steps++) {
            assertThat(steps).isLessThan(100);
            repaired += step.repaired();
            bytes += step.bytes();
            if (step.finished()) {
                break;
            }
            step = log.scrub(step.nextOffset(), maxBytes);
        }
        if (log.holes().isEmpty()) {
            assertThat(bytes).isEqualTo(log.sizeBytes());
        }
        return repaired;
    }

    @Test
    void shouldReadEveryByteOnceAndFindNothing() throws Exception {
        for (int maxBytes : new int[] {1, 100, 450, 1 << 20}) {
            assertThat(pass(maxBytes)).isZero();
        }
        assertThat(directory.scrub()).isEmpty();
        assertThat(listener.damage).isEmpty();
    }

    @Test
    void shouldFindEveryFlippedBitAndOnlyItsBatch() throws Exception {
        List<Path> segments = filesNamed(".log");
        int flips = 0;
        for (Path segment : segments) {
            for (int i = 0; i < files.contents(segment).length; i++) {
                files.flipBit(segment, 8L * i + i % 8);
                pass(200);
                assertThat(log.holes())
                        .as("%s byte %d", segment, i)
                        .singleElement()
                        .matches(hole -> hole.endOffset() == hole.baseOffset() + 2);
                assertThat(listener.damage).hasSize(++flips);
                files.flipBit(segment, 8L * i + i % 8);
                log.repair().recheck().join();
            }
        }
        assertThat(pass(200)).isZero();
    }

    @Test
    void shouldBuildEveryDamagedIndexAnew() throws Exception {
        List<Path> indexes = new ArrayList<>(filesNamed(".index"));
        indexes.addAll(filesNamed(".timeindex"));
        for (Path index : indexes) {
            byte[] intact = files.contents(index);
            for (int i = 0; i < intact.length; i++) {
                files.flipBit(index, 8L * i + i % 8);
                pass(1000); // or the scrub's own search has met it
                assertThat(files.contents(index)).as("%s byte %d", index, i).isEqualTo(intact);
            }
            files.delete(index);
            pass(1000);
            assertThat(files.contents(index)).isEqualTo(intact);
        }
        assertThat(listener.damage).isEmpty();
    }

    @Test
    void shouldDeleteProducerSnapshotThatCannotBeRead() throws Exception {
        Path snapshot = filesNamed(".producers").get(0);
        files.flipBit(snapshot, 300);
        pass(1000);
        assertThat(files.exists(snapshot)).isFalse();
        assertThat(log.latestProducerSnapshot()).isEmpty();
    }

    @Test
    void shouldWriteEverySharedFileAnewThatIsDamaged() throws Exception {
        for (String name : List.of("catalogue", "epochs", "checkpoints", "meta.properties")) {
            Path path = Directories.ROOT.resolve(name);
            byte[] intact = files.contents(path);
            for (int i = 0; i < intact.length; i++) {
                files.flipBit(path, 8L * i + i % 8);
                assertThat(directory.scrub()).as("%s byte %d", name, i).containsExactly(name);
                assertThat(files.contents(path)).as("%s byte %d", name, i).isEqualTo(intact);
            }
            files.delete(path);
            assertThat(directory.scrub()).containsExactly(name);
            assertThat(files.contents(path)).isEqualTo(intact);
        }
        log.assignEpoch(2, 24);
        log.stage(at(24, 2, produced(1, "x")));
        files.crash();
        open();
        assertThat(log.damage()).isEmpty();
        assertThat(log.writtenEndOffset()).isEqualTo(25);
        assertThat(log.lastEpoch()).isEqualTo(2);
    }
}
