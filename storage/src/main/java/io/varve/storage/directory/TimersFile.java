// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.LogId;
import io.varve.storage.ScrubPosition;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import io.varve.storage.segment.LogTimers;
import io.varve.storage.segment.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code timers}, with the {@link ScrubPosition} and the {@link LogTimers} of all logs (H22). Its loss only restarts the timers,
 * so no failure to read or write it affects the directory.
 *
 * <pre>
 * scrub     sinceMillis int64, log id (partition -1 if no pass is running), offset int64
 * each log  log id, activeBaseOffset int64, activeSeenMillis int64, markersDueMillis int64
 * log id    topic id (16 bytes), partition int32
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
final class TimersFile {
    private static final Logger LOG = LoggerFactory.getLogger(TimersFile.class);
    private static final long MAGIC = 0x5652_5654_494d_5231L; // VRVTIMR1
    private static final int SCRUB_BYTES = LogId.BYTES + 2 * Long.BYTES;
    private static final int LOG_BYTES = LogId.BYTES + 3 * Long.BYTES;

    private final FileStore files;
    private final Path path;
    private final ReplacedFile file;
    private volatile ScrubPosition scrub = ScrubPosition.NONE; // volatile: set by the scrubber

    TimersFile(FileStore files, Path directory) {
        this.files = files;
        path = directory.resolve("timers");
        file = new ReplacedFile(files, path, MAGIC);
        file.found(encode(ScrubPosition.NONE, Map.of()));
    }

    ScrubPosition scrub() {
        return scrub;
    }

    void setScrub(ScrubPosition position) {
        scrub = position;
    }

    /** Gives the logs their stored timers. */
    synchronized void load(Map<LogId, SegmentedLog> logs) {
        try {
            SmallFile.read(files, path, MAGIC).ifPresent(content -> decode(content, logs));
        } catch (IOException e) {
            LOG.warn("could not read {}, so segment ages and the scrub start again: {}", path, e.toString());
        }
    }

    private void decode(ByteBuffer in, Map<LogId, SegmentedLog> logs) { // holds this
        file.found(in);
        long sinceMillis = in.getLong();
        UUID topicId = new UUID(in.getLong(), in.getLong());
        int partition = in.getInt();
        scrub = new ScrubPosition(sinceMillis, partition < 0 ? null : new LogId(topicId, partition), in.getLong());
        while (in.remaining() >= LOG_BYTES) {
            SegmentedLog log = logs.get(LogId.read(in));
            LogTimers timers = new LogTimers(in.getLong(), in.getLong(), in.getLong());
            if (log != null) {
                log.resumeTimers(timers);
            }
        }
    }

    /** Writes the file if a timer has changed. */
    synchronized void store(Map<LogId, SegmentedLog> logs) {
        Map<LogId, LogTimers> running = new TreeMap<>();
        logs.forEach((id, log) -> running.put(id, log.timers()));
        running.values().removeIf(LogTimers.NONE::equals);
        file.store(encode(scrub, running));
    }

    private static ByteBuffer encode(ScrubPosition scrub, Map<LogId, LogTimers> logs) {
        ByteBuffer out = ByteBuffer.allocate(SCRUB_BYTES + logs.size() * LOG_BYTES);
        out.putLong(scrub.sinceMillis());
        LogId scrubbed = scrub.log();
        if (scrubbed == null) {
            out.putLong(0).putLong(0).putInt(-1);
        } else {
            scrubbed.writeTo(out);
        }
        out.putLong(scrub.offset());
        logs.forEach((id, timers) -> id.writeTo(out)
                .putLong(timers.activeBaseOffset())
                .putLong(timers.activeSeenMillis())
                .putLong(timers.markersDueMillis()));
        return out.flip();
    }
}
