// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Collects the output of one group member, which is a separate {@code varve consume} process so that it can be killed. Thread-safe. */
final class Reader implements Runnable {
    private static final ObjectReader JSON = new JsonMapper().readerFor(JsonNode.class);

    private final Process member;
    private final ObservedRecords observed;
    private volatile boolean killed;
    private volatile boolean ended;
    private volatile @Nullable IOException failure;

    Reader(Process member, ObservedRecords observed) {
        this.member = member;
        this.observed = observed;
    }

    /** Sends SIGKILL to the consumer. The output that it has already written is still read. */
    void kill() {
        killed = true;
        // Process.destroyForcibly would also close the pipe.
        member.toHandle().destroyForcibly();
    }

    /** Returns whether reading the consumer's output has ended. */
    boolean hasEnded() {
        return ended;
    }

    /** Returns why the output could not be read, or an empty string. */
    String readError() {
        IOException broken = failure;
        return broken == null ? "" : String.valueOf(broken.getMessage());
    }

    /** Returns whether the consumer exited without being killed, or its output could not be read. */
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
                return; // The kill truncated the last line.
            }
            throw e;
        }
        observed.saw(
                record.path("partition").asInt(),
                record.path("offset").asLong(),
                ReplicaLogs.bytes(record, "key"),
                ReplicaLogs.bytes(record, "value"));
    }
}
