// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import io.netty.buffer.Unpooled;
import io.varve.loop.Ages;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ManifestEpoch;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.SpanningTransaction;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.storage.AbortedRange;
import io.varve.storage.EpochEntry;
import io.varve.tiering.format.DataObjectWriter;
import java.nio.ByteBuffer;
import java.util.List;

/** Pure functions of a manifest. */
public final class Manifests {
    private static final int MARKER_BLOCK_BYTES = 1 << 20;

    private Manifests() {}

    /** Returns the directory of a topic's witnesses, or the start of a partition's key in it (O4). It is outside the prefix, so that it outlives an emptying. */
    public static String witnesses(String prefix) {
        return "claimed/" + prefix;
    }

    /**
     * Appends a marker for each spanning transaction, of which there must be one, with the outcome that it had (O5). The caller must upload the
     * returned object before the manifest.
     */
    public static DataObjectWriter.Finished endTransactions(
            Manifest.Builder manifest, int leaderEpoch, long random, long nowMillis) {
        try (DataObjectWriter writer = new DataObjectWriter(manifest.getEndOffset(), MARKER_BLOCK_BYTES)) {
            for (SpanningTransaction open : manifest.getSpanningList()) {
                long offset = writer.endOffset();
                ByteBuffer marker = new TransactionMarker(
                                open.getProducerId(), (short) open.getProducerEpoch(), open.getCommitted(), 0)
                        .encode(nowMillis);
                BatchHeader.assign(marker, 0, offset, leaderEpoch);
                StoredProducers.replay(manifest, marker, offset + 1, Ages.at(nowMillis));
                writer.add(
                        Unpooled.wrappedBuffer(marker),
                        open.getCommitted()
                                ? List.of()
                                : List.of(new AbortedRange(open.getProducerId(), open.getFirstOffset(), offset)));
            }
            noteEpoch(manifest.clearSpanning(), leaderEpoch, manifest.getEndOffset());
            return append(manifest, writer, leaderEpoch, random, nowMillis);
        }
    }

    /**
     * Returns the lowest offset at which the backup of a compacted log can be cut without losing a key's value. Where the manifest does not say, it
     * is the remote end, at which every such backup is complete (O16).
     */
    public static long compactionBound(Manifest manifest) {
        return isExtended(manifest) ? manifest.getCompactionBound() : manifest.getEndOffset();
    }

    /** Returns the manifest without the outdated fields that an older release or a restore has carried over. */
    static Manifest upgrade(Manifest manifest) {
        return isExtended(manifest)
                ? manifest
                : manifest.toBuilder()
                        .setCompactionBound(compactionBound(manifest))
                        .clearProducers()
                        .build();
    }

    private static boolean isExtended(Manifest manifest) {
        return manifest.getExtendedSequence() == manifest.getSequence();
    }

    /** Finishes the writer's object, and adds it to the manifest. */
    static DataObjectWriter.Finished append(
            Manifest.Builder manifest, DataObjectWriter writer, int leaderEpoch, long random, long nowMillis) {
        DataObjectWriter.Finished object = writer.finish(leaderEpoch, random, nowMillis);
        manifest.addEntries(object.entry()).setEndOffset(writer.endOffset()).setLastBatchCrc(writer.lastBatchCrc());
        return object;
    }

    /** Records that the next batch, which begins at {@code offset}, has this epoch. */
    static void noteEpoch(Manifest.Builder manifest, int leaderEpoch, long offset) {
        int count = manifest.getEpochsCount();
        if (count == 0 || manifest.getEpochs(count - 1).getLeaderEpoch() != leaderEpoch) {
            manifest.addEpochs(
                    ManifestEpoch.newBuilder().setLeaderEpoch(leaderEpoch).setStartOffset(offset));
        }
    }

    /** Raises the log start, and drops what lies entirely below it. A start above the remote end raises that too (O7). */
    static void advanceStart(Manifest.Builder manifest, long offset) {
        if (offset <= manifest.getLogStartOffset()) {
            return;
        }
        if (offset > manifest.getEndOffset()) {
            restartAt(manifest, offset);
            return;
        }
        List<ObjectEntry> kept = manifest.getEntriesList().stream()
                .filter(entry -> entry.getEndOffset() > offset)
                .toList();
        manifest.setLogStartOffset(offset).clearEntries().addAllEntries(kept);
        while (manifest.getEpochsCount() > 1 && manifest.getEpochs(1).getStartOffset() <= offset) {
            manifest.removeEpochs(0);
        }
    }

    /** Empties the manifest, so that uploads continue at {@code offset}. */
    static void restartAt(Manifest.Builder manifest, long offset) {
        manifest.setLogStartOffset(offset)
                .setEndOffset(offset)
                .clearEntries()
                .clearEpochs()
                .clearSpanning()
                .clearCompactionBound()
                .clearProducers()
                .clearLastBatchCrc();
    }

    /**
     * Returns the index of the entries that should move into a page, or -1. The oldest objects stay in the manifest, where retention needs them,
     * so that a page that it has just inlined is not written again.
     */
    static int nextPageIndex(Manifest.Builder manifest, int pageEntries) {
        int from = manifest.getEntriesCount();
        while (from > 0 && !isPage(manifest.getEntries(from - 1))) {
            from--;
        }
        from = from == 0 ? pageEntries : from;
        return manifest.getEntriesCount() - from >= pageEntries ? from : -1;
    }

    /** Replaces {@code count} entries from {@code index} on. */
    static void replace(Manifest.Builder manifest, int index, int count, List<ObjectEntry> replacement) {
        List<ObjectEntry> all = List.copyOf(manifest.getEntriesList());
        manifest.clearEntries()
                .addAllEntries(all.subList(0, index))
                .addAllEntries(replacement)
                .addAllEntries(all.subList(index + count, all.size()));
    }

    static boolean isPage(ObjectEntry entry) {
        return entry.getPageEntries() > 0;
    }

    /** Returns the time from which an entry's age counts (K11). Records without timestamps count from their upload. */
    public static long newestMillis(ObjectEntry entry) {
        return entry.getMaxTimestampMs() >= 0
                ? Math.max(entry.getMaxTimestampMs(), entry.getArrivedByMs())
                : entry.getUploadedAtMs();
    }

    static long sizeBytes(List<ObjectEntry> entries) {
        return entries.stream().mapToLong(ObjectEntry::getSizeBytes).sum();
    }

    public static List<EpochEntry> epochs(Manifest manifest) {
        return manifest.getEpochsList().stream()
                .map(epoch -> new EpochEntry(epoch.getLeaderEpoch(), epoch.getStartOffset()))
                .toList();
    }

    /**
     * Returns what a leader keeps of a manifest between operations. Its entries are the oldest one and one for all others, which is enough to tell
     * whether any or all of them have expired.
     */
    static Manifest summary(Manifest manifest) {
        Manifest.Builder summary = manifest.toBuilder()
                .clearEntries()
                .clearEpochs()
                .clearSpanning()
                .clearProducers();
        List<ObjectEntry> entries = manifest.getEntriesList();
        if (!entries.isEmpty()) {
            summary.addEntries(entries.get(0));
        }
        if (entries.size() > 1) {
            List<ObjectEntry> others = entries.subList(1, entries.size());
            summary.addEntries(ObjectEntry.newBuilder()
                    .setEndOffset(manifest.getEndOffset())
                    .setSizeBytes(sizeBytes(others))
                    .setMaxTimestampMs(others.stream()
                            .mapToLong(Manifests::newestMillis)
                            .max()
                            .orElseThrow()));
        }
        return summary.build();
    }
}
