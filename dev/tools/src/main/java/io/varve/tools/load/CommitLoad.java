// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.client.Consumer;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.tools.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Consumers that each have their own group, and commit the offsets of six partitions synchronously in a loop. Each line of input is the seconds of one
 * run, and is answered with one JSON object.
 *
 * <pre>
 * CommitLoad SERVERS TOPIC GROUPS
 * </pre>
 */
final class CommitLoad {
    private static final int PARTITIONS = 6;
    private static final int GROUPS_PER_CLIENT = 20;

    public static void main(String[] args) {
        Program.run(() -> {
            List<VarveClient> clients = new ArrayList<>();
            List<Consumer<?, ?>> consumers = new ArrayList<>();
            for (int group = 0; group < Integer.parseInt(args[2]); group++) {
                if (group % GROUPS_PER_CLIENT == 0) {
                    clients.add(VarveClient.builder().bootstrap(args[0]).build());
                }
                consumers.add(clients.getLast()
                        .consumer()
                        .group(args[1] + "-" + group)
                        .startFrom(Start.LATEST)
                        .build());
            }
            Program.serve(seconds -> run(consumers, args[1], Double.parseDouble(seconds)));
        });
    }

    private static String run(List<Consumer<?, ?>> consumers, String topic, double seconds)
            throws InterruptedException {
        long untilNanos = System.nanoTime() + (long) (1e9 * seconds);
        AtomicLong commits = new AtomicLong();
        List<Thread> threads = consumers.stream()
                .map(consumer -> Program.spawn(() -> commits.addAndGet(commit(consumer, topic, untilNanos))))
                .toList();
        for (Thread thread : threads) {
            thread.join();
        }
        return Program.json(Map.of("commits", commits.get()));
    }

    private static long commit(Consumer<?, ?> consumer, String topic, long untilNanos) {
        long commits = 0;
        for (; System.nanoTime() - untilNanos < 0; commits++) {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                offsets.put(TopicPartition.of(topic, partition), OffsetAndMetadata.of(commits));
            }
            consumer.commit(offsets);
        }
        return commits;
    }
}
