// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.simulation.check.UserLogs;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.simulation.mirror.SourceCluster.Place;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What one partition of the simulated cluster has committed, and what its topic has been. */
final class LocalLog {
    /** What the topic was from a leader epoch on. Its source is null unless it was a mirror. */
    record Period(TopicMode.Kind kind, @Nullable SourceLog source) {}

    final LogId id;
    final Place place;
    final List<Batch> batches = new ArrayList<>();
    final NavigableMap<Integer, Period> periods = new TreeMap<>();

    /** The batches of each producer that have no committed marker. */
    final Map<Long, List<Batch>> open = new TreeMap<>();

    /** The base offsets of the batches that a committed marker has aborted. */
    final Set<Long> aborted = new HashSet<>();

    TopicMode mode;
    boolean wasPaused;

    /** The highest start that a leader has chosen for its local log. */
    long localStartOffset;

    private long earlierSourceStart;
    private boolean followsSource;
    private final UserLogs.@Nullable Tiers tiers;

    /** The highest end offset that a permitted loss has given up. */
    private long lostEndOffset;

    /** Whether a demotion has completed, after which only a link may append. */
    boolean isSealed;

    /** The batches at the end of the demotion. The remote store can return them after an unclean election has lost them (O5). */
    List<Batch> sealedBatches = List.of();

    /** The source's end offset when the topic last stopped accepting a loss. */
    long acceptedLossEndOffset;

    /** Whether it was writable at some time, so that it may have records and a log start of its own. */
    boolean wasWritable;

    LocalLog(LogId id, TopicImage topic, UserLogs.@Nullable Tiers tiers) {
        this.id = id;
        this.place = new Place(topic.name(), id.partition());
        this.mode = topic.mode();
        this.tiers = tiers;
    }

    void setMode(TopicMode now) {
        earlierSourceStart = sourceStart();
        mode = now;
        followsSource |= now.isMirror();
    }

    /** X20: a promotion ends the copy when the leader applies it, which the command waits for. */
    void leaderApplied(int leaderEpoch) {
        if (!mode.isMirror() && leaderEpoch >= periods.lastKey()) {
            earlierSourceStart = sourceStart();
            followsSource = false;
        }
    }

    /** Returns the highest log start that a source had while this log copied it. */
    long sourceStart() {
        SourceLog copied = followsSource ? source() : null;
        return Math.max(earlierSourceStart, copied == null ? 0 : copied.startOffset());
    }

    long startOffset() {
        return tiers == null ? localStartOffset : tiers.startOffset(id);
    }

    long endOffset() {
        return batches.isEmpty() ? 0 : batches.get(batches.size() - 1).endOffset();
    }

    /** Returns the end of the offsets that are committed, or were until a permitted loss. */
    long highestEndOffset() {
        return Math.max(endOffset(), lostEndOffset);
    }

    Period periodOf(int leaderEpoch) {
        return Objects.requireNonNull(periods.floorEntry(leaderEpoch)).getValue();
    }

    /** Returns the log that it copies now, or copied last. */
    @Nullable
    SourceLog source() {
        return periods.descendingMap().values().stream()
                .map(Period::source)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Adds the next committed batch, and returns the batches whose transaction it ends. */
    List<Batch> add(Batch batch) {
        batches.add(batch);
        if (batch.kind() == Kind.TRANSACTIONAL) {
            open.computeIfAbsent(batch.producerId(), producer -> new ArrayList<>())
                    .add(batch);
        }
        List<Batch> ended = batch.kind().isMarker() ? open.remove(batch.producerId()) : null;
        if (ended != null && batch.kind() == Kind.ABORT) {
            ended.forEach(data -> aborted.add(data.baseOffset()));
        }
        return ended == null ? List.of() : ended;
    }

    void cutTo(long endOffset) {
        List<Batch> kept =
                batches.stream().filter(batch -> batch.endOffset() <= endOffset).toList();
        lostEndOffset = highestEndOffset();
        batches.clear();
        open.clear();
        aborted.clear();
        kept.forEach(this::add);
    }

    /** Returns the last committed batch that has records and was not deleted, or null. */
    @Nullable
    Batch lastNonEmpty() {
        for (int i = batches.size() - 1; i >= 0 && batches.get(i).endOffset() > startOffset(); i--) {
            if (!batches.get(i).items().isEmpty()) {
                return batches.get(i);
            }
        }
        return null;
    }

    @Override
    public String toString() {
        return place.toString();
    }
}
