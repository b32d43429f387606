// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.tiering.backup.BackupWorld.INTERVAL;
import static io.varve.tiering.backup.BackupWorld.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.broker.fixture.TestBatch;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.AbortedTransaction;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.storage.AbortedRange;
import io.varve.tiering.format.DataObjectWriter;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** O25 */
class ConsistentRestoreTest {
    private final BackupWorld old = new BackupWorld(1);

    private static RestoreTopicsRequest.Builder consistent() {
        return RestoreTopicsRequest.newBuilder()
                .setSource(RestoreSource.newBuilder().setConsistent(true));
    }

    private RemotePrefix orders(String... configs) {
        old.enableBackup();
        RemotePrefix prefix = old.create("orders", 1, configs);
        old.upload(prefix, 0, 7);
        old.ends.put("orders:0", 45L);
        old.commit("billing", "orders", 0, 25);
        old.pass(INTERVAL + 1000);
        return prefix;
    }

    @Test
    void shouldUseExactlyThePointsTopicsAndOffsetsAndNeverChangeTheBackup() {
        orders();
        old.ends.put("orders:0", 600L);
        old.commit("billing", "orders", 0, 65);
        old.commit("late", "orders", 0, 65);
        old.create("young", 1);
        old.pass(INTERVAL);
        BackupWorld next = old.successor();

        RestoreTopicsResponse plan = next.restore(consistent());

        assertThat(plan.getTopicsList())
                .extracting(TopicRestorePlan::getOmittedRecords)
                .containsExactly(25L);
        assertThat(plan.getNotes(0).getMessage()).contains("topic young", "left out");
        assertThat(next.manifest(next.topic("orders").remotePrefix(), 0).getEndOffset())
                .isEqualTo(45);
        assertThat(next.groups).containsOnlyKeys("billing");
        assertThat(next.offsetsOf("billing")).containsEntry("orders:0", 25L);
        assertThat(next.store.objects()).containsAllEntriesOf(old.store.objects());
        assertThat(next.chargedBytes + next.store.unreleasedBytes()).isZero();

        old.ends.put("orders:0", 70L);
        old.upload(old.topic("orders").remotePrefix(), 0, 53);
        old.pass(INTERVAL);
        next.store.objects().putAll(old.store.objects());
        assertThat(next.restore(consistent()).getRestorePointMs()).isEqualTo(plan.getRestorePointMs());
    }

    @Test
    void shouldRestoreKeptObjectsThatATrimHasDeletedSinceWhateverStepFails() {
        old.enableBackup();
        RemotePrefix prefix = old.create("a-repartition", 1);
        old.upload(prefix, 0, 2);
        old.ends.put("a-repartition:0", 15L);
        old.commit("count", "a-repartition", 0, 5);
        old.pass(INTERVAL + 1000);
        old.manifest(prefix, 0)
                .getEntriesList()
                .forEach(entry -> old.store.objects().remove(Keys.object(Bucket.directory(prefix, 0), entry)));
        old.edit(prefix, 0, manifest -> manifest.clearEntries().setLogStartOffset(20));
        for (int steps = 0; steps < 40; steps += 2) {
            BackupWorld next = old.successor();
            next.request(consistent().setExecute(true));
            for (int i = 0; i < steps; i++) {
                next.step();
            }
            next.failOver();
            next.pass(1000);

            assertThat(next.manifest(next.topic("a-repartition").remotePrefix(), 0)
                            .getEndOffset())
                    .isEqualTo(15);
            assertThat(next.offsetsOf("count")).containsEntry("a-repartition:0", 5L);
        }
    }

    @Test
    void shouldReportRecordsThatExpiredAfterThePoint() {
        old.edit(orders(), 0, manifest -> manifest.removeEntries(0).setLogStartOffset(50));
        BackupWorld next = old.successor();

        assertThat(next.restore(consistent()).getNotesList())
                .asString()
                .contains("restored empty", "billing skips 25 offsets");
        assertThat(next.offsetsOf("billing")).containsEntry("orders:0", 50L);
    }

    @Test
    void shouldNotTakeAnUncutTopicForAConsistentOne() {
        orders();
        BackupWorld next = old.successor();
        next.restore(RestoreTopicsRequest.newBuilder().setAll(true));

        assertRefused(ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS, "other options", () -> next.restore(consistent()));
        assertRefused(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "replaces",
                () -> next.restore(consistent().setAll(true)));
    }

    @Test
    void shouldAbortInEveryFooterTheTransactionsThatAreOpenAtTheCut() {
        // Producer 1 aborts at offset 2 and commits at 8, producer 2 commits at 7, and producer 3 aborts at 9.
        List<String> log = List.of("1 ", "2 ", "1a", "1 ", "3 ", "2 ", "1 ", "2c", "1c", "3a", "2 ", "2c");
        Manifest source = upload(log, List.of(new AbortedRange(1, 0, 2), new AbortedRange(3, 4, 9)));

        assertThat(cut(source, 1, 3)).isEqualTo("[] of 4");
        assertThat(cut(source, 1, 7)).isEqualTo("[] of 10");
        assertThat(cut(source, 3, 8)).isEqualTo("[1, 5] of 10");
        assertThat(cut(source, 1, 9)).isEqualTo("[1, 3, 5, 6] of 10");
        assertThat(cut(source, 10, 10)).isEqualTo("[1, 3, 5, 6] of 10");
        assertThat(cut(source, 10, 11)).isEqualTo("[1, 3, 5, 6] of 12");
        assertThat(cut(source, 12, 12)).isEqualTo("[1, 3, 5, 6, 10] of 12");
    }

    /** Stores objects of three batches, each with one record or marker. */
    private Manifest upload(List<String> log, List<AbortedRange> aborted) {
        Manifest.Builder manifest = Manifest.newBuilder().setEndOffset(log.size());
        for (int base = 0; base < log.size(); base += 3) {
            DataObjectWriter writer = new DataObjectWriter(base, 1000);
            for (String word : log.subList(base, base + 3)) {
                long producer = word.charAt(0) - '0';
                ByteBuffer batch = new TransactionMarker(producer, (short) 0, word.endsWith("c"), 0).encode(0);
                if (word.endsWith(" ")) {
                    batch = ByteBuffer.wrap(TestBatch.of(1, 1));
                    BatchHeader.setProducer(batch, 0, producer, (short) 0, 0, true);
                }
                BatchHeader.assign(batch, 0, writer.endOffset(), 0);
                writer.add(Unpooled.wrappedBuffer(batch), aborted);
            }
            DataObjectWriter.Finished object = writer.finish(0, base, 0);
            old.await(old.store.put(Keys.object("from/", object.entry()), object.bytes()));
            manifest.addEntries(object.entry());
        }
        return manifest.build();
    }

    /** Returns the offsets that the copy's footers leave committed, and its end offset. */
    private String cut(Manifest source, long stable, long end) {
        String to = "to" + end + "/";
        Random random = new Random(1);
        var cut = new PartitionCut(old.bucket(), old, random, "from/", to, stable, end);
        var origin = new PartitionCopy.Source(
                "from/", () -> CompletableFuture.completedFuture(source), cut::hasWritten, cut::run);
        old.await(new PartitionCopy(old.bucket(), origin, to, 2, random, bytes -> {}).run(end));
        Manifest copy = old.await(old.bucket().manifest(to));
        List<Long> committed = new ArrayList<>();
        for (ObjectEntry entry : copy.getEntriesList()) {
            ByteBuffer object = ByteBuffer.wrap(old.store.objects().get(Keys.object(to, entry)));
            ByteBuffer batches = Formats.batches("", entry, object);
            List<AbortedTransaction> aborted =
                    Formats.footer("", entry, object.position(batches.limit())).getAbortedList();
            for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
                long offset = BatchHeader.baseOffset(batches, at);
                long producer = BatchHeader.producerId(batches, at);
                boolean isAborted = aborted.stream()
                        .anyMatch(range -> range.getProducerId() == producer
                                && range.getFirstOffset() <= offset
                                && offset <= range.getMarkerOffset());
                assertThat(isAborted || offset < end).isTrue();
                if (!isAborted && !BatchHeader.isControl(batches, at)) {
                    committed.add(offset);
                }
            }
        }
        return committed + " of " + copy.getEndOffset();
    }
}
