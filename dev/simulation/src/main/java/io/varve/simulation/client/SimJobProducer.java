// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.queue.scan.BatchScanner;
import io.varve.record.RecordHeader;
import io.varve.simulation.check.ClientEvents;
import io.varve.storage.LogId;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Produces records with keys and due times. The first record with the key {@code stuck} is due after an hour, and in an ordered queue it holds back
 * the later ones. <i>Confined to its machine.</i>
 */
public final class SimJobProducer {
    private static final int NUMBER = 90;
    private static final int RECORDS_MAX = 24;
    private static final int KEYS = 24;
    private static final int ONE_IN_STUCK = 200;
    private static final int ONE_IN_DELAYED = 8;
    private static final int DELAY_MAX_MILLIS = 3_000;
    private static final long HOUR_MILLIS = 3_600_000;

    private final RoutedCalls calls;
    private final SharedTopics phase;
    private final BatchWriter writer;
    private final int recordsMax;
    private final Set<LogId> hasStuckRecord = new HashSet<>();

    public SimJobProducer(RoutedCalls calls, SharedTopics phase, ClientEvents events) {
        this.calls = calls;
        this.phase = phase;
        // Any other topic has further writers.
        this.recordsMax = phase.first().equals(QueueScenario.JOBS) ? RECORDS_MAX : RECORDS_MAX / 4;
        this.writer = new BatchWriter(calls, NUMBER, events);
    }

    public void start() {
        if (phase.isStopped()) {
            return;
        }
        LogId partition = calls.find(phase.first(), calls.host.chance(3) == 0 ? 1 : 0);
        if (partition != null) {
            BatchWriter.Built batch =
                    writer.buildPlain(partition, 1 + calls.host.chance(recordsMax), () -> label(partition));
            writer.send(batch, produce -> produce, attempts -> false, result -> {});
        }
        calls.within(phase.pauseMillis() * 2 / 3, this::start);
    }

    private BatchWriter.Label label(LogId partition) {
        ClientHost host = calls.host;
        if (host.chance(ONE_IN_STUCK) == 0) {
            return label("stuck", hasStuckRecord.add(partition) ? HOUR_MILLIS : 0);
        }
        int key = host.chance(KEYS);
        return label(key == 0 ? null : "k" + key, host.chance(ONE_IN_DELAYED) == 0 ? host.chance(DELAY_MAX_MILLIS) : 0);
    }

    private BatchWriter.Label label(@Nullable String key, long delayMillis) {
        String due = Long.toString(calls.host.nowMillis() + delayMillis);
        return new BatchWriter.Label(
                key == null ? null : key.getBytes(StandardCharsets.UTF_8),
                delayMillis == 0 ? List.of() : List.of(RecordHeader.of(BatchScanner.DELIVER_AT_HEADER, due)));
    }
}
