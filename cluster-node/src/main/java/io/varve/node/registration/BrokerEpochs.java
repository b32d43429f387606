// SPDX-License-Identifier: Apache-2.0
package io.varve.node.registration;

import io.varve.metadata.broker.RestartClaim;
import io.varve.metadata.broker.RestartClaim.Marker;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * Stores the node epoch and the clean-shutdown marker (P29).
 *
 * <p>An epoch is durable before its first heartbeat, so a directory whose epoch is older than the last one that the controller saw is an older copy.
 * The marker is durably deleted before any log is opened for writing, and written when all logs have had their final flush. <i>Confined to start-up
 * and shutdown.</i>
 */
public final class BrokerEpochs {

    private static final String VERSION = "v1";

    private final FileStore files;
    private final Path dataDirectory;
    private final Path epochFile;
    private final Path cleanFile;
    private final UUID directoryId;
    private boolean provable;

    public BrokerEpochs(FileStore files, Path dataDirectory, UUID directoryId) {
        this.files = files;
        this.dataDirectory = dataDirectory;
        this.epochFile = dataDirectory.resolve("broker-epoch");
        this.cleanFile = dataDirectory.resolve("clean-stop");
        this.directoryId = directoryId;
    }

    /** Returns the epoch stored last; 0 for none. */
    public long stored() throws IOException {
        return epochOf(epochFile);
    }

    public void store(long brokerEpoch) throws IOException {
        SmallFile.replaceLine(files, epochFile, text(brokerEpoch));
        provable = true;
    }

    /** Deletes the marker, and returns whether the node shut down cleanly under the stored epoch. */
    public boolean takeCleanStop() throws IOException {
        long clean = epochOf(cleanFile);
        if (files.exists(cleanFile)) {
            files.delete(cleanFile);
            files.forceDirectory(dataDirectory);
        }
        Optional<Marker> marker = clean > 0 ? Optional.of(new Marker(clean, directoryId)) : Optional.empty();
        provable = RestartClaim.of(stored(), directoryId, marker).clean();
        return provable;
    }

    /**
     * Writes the marker after the final flush. It writes none if this process has neither stored an epoch nor found a marker, because the previous
     * process may then have lost data.
     */
    public void noteCleanStop() throws IOException {
        long epoch = stored();
        if (epoch > 0 && provable) {
            SmallFile.replaceLine(files, cleanFile, text(epoch));
        }
    }

    private String text(long brokerEpoch) {
        return VERSION + " " + directoryId + " " + brokerEpoch;
    }

    private long epochOf(Path file) throws IOException {
        Optional<String> text = SmallFile.readLine(files, file);
        String prefix = VERSION + " " + directoryId + " ";
        if (text.isEmpty() || !text.get().startsWith(prefix)) {
            return 0;
        }
        try {
            return Long.parseLong(text.get().substring(prefix.length()));
        } catch (NumberFormatException e) {
            return 0;
        }
    }
}
