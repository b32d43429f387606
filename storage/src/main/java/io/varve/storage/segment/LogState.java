// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * What the sides of one log share: each part has an owner, who says which side may change it. Anybody may look.
 */
final class LogState {
    final LogId id;
    final Path directory;
    final LogHome home;
    final LogOffsets offsets;
    final LogHealth health;
    /** How far the log was compacted. */
    final CompactionFile compaction;
    /** Whether a pass is under way. */
    final AtomicBoolean compacting = new AtomicBoolean();

    /** When a pass is due in order to remove markers. It is not stored: after a restart, they wait for a pass that has another reason. */
    volatile long markersDueMillis = Long.MAX_VALUE;

    private volatile LogSettings settings;
    private volatile Segments segments = Segments.NONE;
    private volatile EpochChain chain = EpochChain.EMPTY;

    LogState(LogId id, LogHome home, LogSettings settings) {
        this.id = id;
        this.home = home;
        this.settings = settings;
        directory = home.logsDirectory().resolve(id.toString());
        offsets = new LogOffsets(home);
        health = new LogHealth(id, offsets);
        compaction = new CompactionFile(this);
    }

    LogSettings settings() {
        return settings;
    }

    Segments segments() {
        return segments;
    }

    EpochChain chain() {
        return chain;
    }

    /** For anybody. */
    void configure(LogSettings next) {
        settings = next;
    }

    /**
     * For the I/O task: before the written end rises into a new segment, and after it fell below one that goes, as readers take the end first and then
     * look for the segment.
     */
    void publish(Segments next) {
        segments = next;
    }

    /** For the loop. */
    void addEpoch(EpochEntry epoch) {
        chain = chain.with(epoch);
    }

    /** For the I/O task, while the loop waits: forgets the epochs that begin at {@code end} or above, on disk first. */
    void truncateEpochs(long end) throws IOException {
        EpochChain truncated = chain.truncatedTo(end);
        if (truncated != chain) {
            home.truncateEpochs(id, end);
            chain = truncated;
        }
    }

    /**
     * For who opens the log, or the I/O task while the loop waits. Damage comes first: no checkpoint may tell of what is left as if it were whole.
     *
     * @param before what the checkpoint file goes on saying of a damaged log, null for what it says already
     */
    void recovered(LogRecovery.Recovered found, @Nullable Checkpoint before) {
        Damage damage = found.damage();
        if (damage != null) {
            health.damaged(damage, before);
        }
        segments = found.segments();
        chain = found.chain();
        offsets.recovered(found);
    }
}
