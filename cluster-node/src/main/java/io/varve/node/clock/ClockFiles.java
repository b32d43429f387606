// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import io.varve.loop.Ages.Gap;
import io.varve.node.clock.ClusterTime.Stored;
import io.varve.storage.file.DescriptorShortage;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the cluster time and its gaps (K6). Releases before 0.6.0 know only {@code retention-clock}, which holds the time without the gaps.
 * That file stands in for a missing or damaged {@code clock-gaps}, and deleting it clears the gaps.
 *
 * <pre>
 * retention-clock  VRVRCLK1  millis int64
 * clock-gaps       VRVGAPS2  millis int64; stepsBack int64; for each gap: startMillis int64, endMillis int64
 *                  VRVGAPS1  the same without stepsBack, as release 0.6.0 wrote it
 * </pre>
 *
 * <i>Confined to one thread at a time.</i>
 */
public final class ClockFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ClockFiles.class);
    private static final long RETENTION_MAGIC = 0x5652_5652_434c_4b31L;
    private static final long GAPS_1_MAGIC = 0x5652_5647_4150_5331L;
    private static final long GAPS_MAGIC = 0x5652_5647_4150_5332L;

    private final FileStore files;
    private final Path retentionFile;
    private final Path gapsFile;

    public ClockFiles(FileStore files, Path dataDirectory) {
        this.files = files;
        this.retentionFile = dataDirectory.resolve("retention-clock");
        this.gapsFile = dataDirectory.resolve("clock-gaps");
    }

    public Stored load() throws IOException {
        if (!files.exists(retentionFile)) {
            return files.exists(gapsFile) ? Stored.CLEARED : Stored.NOTHING;
        }
        return read(gapsFile, GAPS_MAGIC)
                .or(() -> read(gapsFile, GAPS_1_MAGIC))
                .or(() -> read(retentionFile, RETENTION_MAGIC))
                .orElse(Stored.NOTHING);
    }

    private Optional<Stored> read(Path file, long magic) {
        try {
            return DescriptorShortage.retry(() -> SmallFile.read(files, file, magic))
                    .map(content -> decode(content, magic == GAPS_MAGIC));
        } catch (IOException | BufferUnderflowException e) {
            LOG.warn("could not read {}, so the node starts without it: {}", file, e.toString());
            return Optional.empty();
        }
    }

    private static Stored decode(ByteBuffer content, boolean hasStepsBack) {
        long millis = content.getLong();
        long stepsBack = hasStepsBack ? content.getLong() : 0;
        List<Gap> gaps = new ArrayList<>();
        while (content.hasRemaining()) {
            gaps.add(new Gap(content.getLong(), content.getLong()));
        }
        return new Stored(millis, List.copyOf(gaps), stepsBack, false);
    }

    /** Writes {@code retention-clock} first, so that a crash does not look like its deletion. */
    public void store(ClockReading reading) throws IOException {
        ByteBuffer time = ByteBuffer.allocate(Long.BYTES).putLong(reading.millis() - reading.gapMillis());
        SmallFile.replace(files, retentionFile, RETENTION_MAGIC, time.flip());
        ByteBuffer all =
                ByteBuffer.allocate(Long.BYTES * (2 + 2 * reading.gaps().size()));
        all.putLong(reading.millis()).putLong(reading.stepsBack());
        reading.gaps().forEach(gap -> all.putLong(gap.startMillis()).putLong(gap.endMillis()));
        SmallFile.replace(files, gapsFile, GAPS_MAGIC, all.flip());
    }
}
