// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.Arrivals;
import io.varve.storage.LogArrivals.Known;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import io.varve.storage.segment.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code arrivals} (K12). For each log it has the topic id (16 bytes), the partition, the leader epoch and the size of the encoded
 * {@link Arrivals} (int32 each), and those. If it is outdated or damaged, records are only kept longer. <i>Thread-safe.</i>
 */
final class ArrivalsFile {
    private static final Logger LOG = LoggerFactory.getLogger(ArrivalsFile.class);
    private static final long MAGIC = 0x5652_5641_5252_5631L; // VRVARRV1

    private final FileStore files;
    private final Path path;
    private final ReplacedFile file;

    ArrivalsFile(FileStore files, Path directory) {
        this.files = files;
        path = directory.resolve("arrivals");
        file = new ReplacedFile(files, path, MAGIC);
    }

    /** Gives the logs their arrivals. Without the file, an earlier release wrote them, and their records keep the ages that they had there. */
    synchronized void load(Map<LogId, SegmentedLog> logs) {
        try {
            if (files.exists(path)) {
                decode(SmallFile.read(files, path, MAGIC).orElseThrow(() -> new IOException("it is damaged")), logs);
                return;
            }
            for (SegmentedLog log : logs.values()) {
                log.arrivals().resume(new Known(log.lastEpoch(), Arrivals.byTimestamps(log.writtenEndOffset(), 0)));
            }
            store(logs); // before the first append, which a crash must not turn into one of that release
        } catch (IOException e) {
            LOG.warn(
                    "could not read {}, so the ages of records start again unless a leader has them: {}",
                    path,
                    e.toString());
        }
    }

    boolean isDamaged() throws IOException {
        return files.exists(path)
                && SmallFile.readTolerantly(files, path, MAGIC).isEmpty();
    }

    private void decode(ByteBuffer in, Map<LogId, SegmentedLog> logs) { // holds this
        file.found(in);
        while (in.hasRemaining()) {
            SegmentedLog log = logs.get(LogId.read(in));
            int leaderEpoch = in.getInt();
            byte[] encoded = new byte[in.getInt()];
            in.get(encoded);
            if (log != null) {
                log.arrivals().resume(new Known(leaderEpoch, Arrivals.decode(encoded)));
            }
        }
    }

    /** Writes the file if it has changed. */
    synchronized void store(Map<LogId, SegmentedLog> logs) {
        Map<LogId, Known> all = new TreeMap<>();
        logs.forEach((id, log) -> all.put(id, log.arrivals().known()));
        all.values().removeIf(known -> known.arrivals().endOffset() == 0);
        ByteBuffer out = ByteBuffer.allocate(all.values().stream()
                .mapToInt(known ->
                        LogId.BYTES + 2 * Integer.BYTES + known.arrivals().encode().length)
                .sum());
        all.forEach((id, known) -> {
            byte[] encoded = known.arrivals().encode();
            id.writeTo(out).putInt(known.leaderEpoch()).putInt(encoded.length).put(encoded);
        });
        file.store(out.flip());
    }
}
