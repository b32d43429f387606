// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.stall;

import io.varve.tools.Program;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * The load of dev/bench/stalls, which uses only Kafka's clients: {@code PauseLoad SERVERS}. It answers {@code start} with the controller's id once
 * records flow, and {@code figures} with the longest waits since then, once all earlier records have arrived.
 */
public final class PauseLoad {
    private static final short NODES = 3;
    private static final int PARTITIONS = 6;
    private static final int RECORDS_PER_SECOND = 60;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Timeline timeline = new Timeline("pauses", System::currentTimeMillis);
    private long sinceMillis;

    private PauseLoad() {}

    public static void main(String[] args) {
        var load = new PauseLoad();
        Program.run(() -> Program.serve(line -> line.equals("start") ? load.start(args[0]) : load.figures()));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The load runs until the process ends.
    private int start(String servers) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            require(
                    "the nodes did not start",
                    () -> admin.describeCluster().nodes().get().size() == NODES);
            admin.createTopics(List.of(new NewTopic(timeline.name, PARTITIONS, NODES)))
                    .all()
                    .get();
            var sender = Workloads.kafka(timeline, PARTITIONS, Map.of("bootstrap.servers", servers));
            Executors.newSingleThreadScheduledExecutor()
                    .scheduleAtFixedRate(
                            sender.ticker(timeline), 0, 1_000_000 / RECORDS_PER_SECOND, TimeUnit.MICROSECONDS);
            require("the load did not keep up even without a fault", () -> {
                sinceMillis = System.currentTimeMillis() - 1_000;
                return timeline.promptShare(sinceMillis - 4_000, sinceMillis) == 1;
            });
            return admin.describeMetadataQuorum().quorumInfo().get().leaderId();
        }
    }

    private String figures() throws Exception {
        long now = System.currentTimeMillis();
        require("some records did not arrive", () -> timeline.pending(now) == 0);
        return Program.json(timeline.figures(sinceMillis, sinceMillis, now));
    }

    private static void require(String failure, Callable<Boolean> condition) throws Exception {
        for (long began = System.nanoTime(); !condition.call(); Thread.sleep(200)) {
            if (System.nanoTime() - began > TIMEOUT.toNanos()) {
                throw new IllegalStateException(failure + " within " + TIMEOUT.toMinutes() + " minutes");
            }
        }
    }
}
