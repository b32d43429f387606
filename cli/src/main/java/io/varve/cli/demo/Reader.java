// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Writes down what a member of the group prints: a {@code varve consume} in a process of its own, which can be killed. Thread-safe. */
final class Reader implements Runnable {
    private static final ObjectReader JSON = new JsonMapper().readerFor(JsonNode.class);

    private final Process member;
    private final ObservedRecords sightings;
    private volatile boolean killed;
    private volatile boolean ended;
    private volatile @Nullable IOException failure;

    Reader(Process member, ObservedRecords sightings) {
        this.member = member;
        this.sightings = sightings;
    }

    /** SIGKILL. What it has printed is read all the same. */
    void kill() {
        killed = true;
        // Not by Process, which would also close the pipe.
        member.toHandle().destroyForcibly();
    }

    /** All that it has printed is written down, and more will not come. */
    boolean hasEnded() {
        return ended;
    }

    /** What went wrong with what it printed; empty if nothing did. */
    String trouble() {
        IOException broken = failure;
        return broken == null ? "" : String.valueOf(broken.getMessage());
    }

    /** Whether it went although nobody killed it. */
    boolean hasFailed() {
        return ended && (!killed || failure != null);
    }

    @Override
    public void run() {
        try (BufferedReader lines = member.inputReader(StandardCharsets.UTF_8)) {
            String line = lines.readLine();
            while (line != null) {
                String next = lines.readLine();
                see(line, next == null);
                line = next;
            }
        } catch (IOException e) {
            failure = e;
        } finally {
            ended = true;
        }
    }

    private void see(String line, boolean last) throws IOException {
        JsonNode record;
        try {
            record = JSON.readTree(line);
        } catch (IOException e) {
            if (last && killed) {
                return; // in the middle of a line
            }
            throw e;
        }
        sightings.saw(
                record.path("partition").asInt(),
                record.path("offset").asLong(),
                ReplicaLogs.bytes(record, "key"),
                ReplicaLogs.bytes(record, "value"));
    }
}
