// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.queue.core.QueueSettings;
import io.varve.queue.state.QueueStates;
import io.varve.simulation.engine.SimRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The queues of a run, which its seed draws. <i>Immutable.</i>
 *
 * @param jobs the topic that gets the records with keys and due times
 */
public record QueueScenario(String jobs, List<Queue> queues) {
    /** The topic with keys and due times. Only retention by time applies to it, which must wait for the queues. */
    public static final String JOBS = "jobs";

    public static final int JOB_PARTITIONS = 2;

    /** The partition of {@link #JOBS} that queues read as if it were compacted. */
    public static final int COMPACTED_PARTITION = 1;

    public static final String DEAD_LETTERS = "dead";

    /** One partition of whatever topic has this name. */
    public record Source(String topic, int partition) {}

    public record Queue(String name, QueueSettings settings, boolean startsAtLatest, List<Source> sources) {}

    /** Both queues read one partition of {@link #JOBS}. Each also reads a partition with retention and, in some runs, transactions. */
    public static QueueScenario draw(SimRandom ofRun) {
        SimRandom random = ofRun.stream("queues");
        Source jobs = new Source(JOBS, 0);
        return new QueueScenario(
                JOBS,
                List.of(
                        draw("mailers", 0, List.of(jobs, new Source("written", 0)), random),
                        draw(
                                "billers",
                                1,
                                List.of(jobs, new Source(JOBS, COMPACTED_PARTITION), new Source("flushed", 0)),
                                random)));
    }

    /** Returns the same queues on the topics of other scenarios. Each reads one partition of the jobs, and one of the other topics if there are any. */
    public QueueScenario reading(String jobsTopic, List<String> others) {
        List<Queue> moved = new ArrayList<>();
        for (Queue queue : queues) {
            List<Source> sources = new ArrayList<>(List.of(new Source(jobsTopic, moved.size())));
            others.stream().skip(moved.size()).limit(1).forEach(topic -> sources.add(new Source(topic, 0)));
            moved.add(new Queue(queue.name(), queue.settings(), queue.startsAtLatest(), List.copyOf(sources)));
        }
        return new QueueScenario(jobsTopic, List.copyOf(moved));
    }

    private static Queue draw(String prefix, int shard, List<Source> sources, SimRandom random) {
        String name = IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> prefix + n)
                .filter(candidate -> QueueStates.TOPIC.shardOf(candidate) == shard)
                .findFirst()
                .orElseThrow();
        long backoffMillis = random.logUniform(20, 400);
        QueueSettings settings = new QueueSettings(
                (int) random.between(1_000, 2_500),
                random.pick(List.of(0, 1, 2, 3, 5)),
                (int) random.logUniform(12, 100),
                (int) random.between(30, 60),
                random.nextBoolean()
                        ? QueueSettings.Backoff.NONE
                        : new QueueSettings.Backoff(backoffMillis, 4 * backoffMillis),
                random.chance(0.7) ? DEAD_LETTERS : null,
                new QueueSettings.Mode(
                        random.chance(0.7), random.nextBoolean(), random.chance(0.35), random.chance(0.3)));
        return new Queue(name, settings, random.chance(0.3), sources);
    }

    public Queue queue(String name) {
        return queues.stream()
                .filter(queue -> queue.name().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
