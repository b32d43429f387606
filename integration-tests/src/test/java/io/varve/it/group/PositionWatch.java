// SPDX-License-Identifier: Apache-2.0
package io.varve.it.group;

import io.varve.client.PartitionListing;
import io.varve.client.PartitionQuery;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.it.process.Pauses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Looks all the time where a group is and who leads its topic: positions must never go back. *Thread-safe.* */
final class PositionWatch implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(50);

    private final VarveClient client;
    private final String group;
    private final String topic;
    private final Map<Integer, Long> positions = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> leaders = new ConcurrentHashMap<>();
    private final Map<Integer, List<Long>> leaderChanges = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<String> findings = new ConcurrentLinkedQueue<>();
    private final Thread thread = new Thread(this::run, "position-watch");
    private volatile boolean closed;
    private volatile long looks;

    PositionWatch(VarveClient client, String group, String topic) {
        this.client = client;
        this.group = group;
        this.topic = topic;
        thread.start();
    }

    private void run() {
        while (!closed) {
            try {
                look();
                looks++;
            } catch (CompletionException | VarveException e) {
                // asked again: a coordinator has just gone
            }
            Pauses.of(TICK);
        }
    }

    private void look() {
        client.admin().groups().listOffsets(group).join().forEach((partition, at) -> {
            Long before = positions.put(partition.partition(), at.offset());
            if (before != null && before > at.offset()) {
                findings.add("partition " + partition.partition() + ": the group's position went back from " + before
                        + " to " + at.offset());
            }
        });
        for (PartitionListing p : client.admin()
                .cluster()
                .findPartitions(PartitionQuery.ALL.ofTopics(topic))
                .join()
                .found()) {
            int partition = p.partition().partition();
            Integer before = leaders.put(partition, p.leader());
            if (before != null && before != p.leader()) {
                leaderChanges
                        .computeIfAbsent(partition, number -> new ArrayList<>())
                        .add(System.currentTimeMillis());
            }
        }
    }

    /** By partition, as last seen. */
    Map<Integer, Long> positions() {
        return Map.copyOf(positions);
    }

    Map<Integer, List<Long>> leaderChanges() {
        return leaderChanges;
    }

    List<String> findings() {
        return List.copyOf(findings);
    }

    long looks() {
        return looks;
    }

    @Override
    public void close() {
        closed = true;
        Pauses.untilEnded(List.of(thread));
    }
}
