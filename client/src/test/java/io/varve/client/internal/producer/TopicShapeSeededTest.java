// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.internal.producer.ChangingTopicSimulation.Sent;
import io.varve.record.Murmur2;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TopicShapeSeededTest {
    private static final int SEEDS = Integer.getInteger("varve.seeds", 50);
    private static final long FIRST_SEED = Long.getLong("varve.seed", 1);

    @Test
    void shouldRouteEachRecordByTheTopicThatStoresIt() {
        int rerouted = 0;
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            try {
                ChangingTopicSimulation s = new ChangingTopicSimulation(seed, seed % 4 != 0);
                run(s, 1_500);
                s.healthy = true;
                finish(s);
                run(s, 300);
                int firstCalm = s.nextRecord;
                while (s.nextRecord < firstCalm + 100) {
                    run(s, 1);
                }
                int endCalm = s.nextRecord;
                finish(s);

                checkLogs(s);
                assertThat(IntStream.range(firstCalm, endCalm).mapToObj(s.outcomes::get))
                        .as("the outcomes after the last fault")
                        .containsOnly("STORED");
                rerouted += s.rerouted;
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + " (-Dvarve.seed=" + seed + " -Dvarve.seeds=1): " + e, e);
            }
        }
        assertThat(rerouted).isGreaterThan(SEEDS);
    }

    private static void run(ChangingTopicSimulation s, int steps) {
        for (int i = 0; i < steps; i++) {
            s.step();
            s.endResets();
        }
    }

    /** Runs until the records that were sent so far have their outcomes. */
    private static void finish(ChangingTopicSimulation s) {
        int end = s.nextRecord;
        int steps = 0;
        for (int record = 0; record < end; record++) {
            while (!s.outcomes.containsKey(record)) {
                ProducerSimulation.require(steps++ < 20_000, "record " + record + " never had an outcome");
                run(s, 1);
            }
        }
    }

    private static void checkLogs(ChangingTopicSimulation s) {
        Set<Integer> present = new HashSet<>();
        for (List<SimulatedLog> logs : s.topics) {
            for (int partition = 0; partition < logs.size(); partition++) {
                Map<List<?>, Integer> lastOfKey = new HashMap<>();
                for (SimulatedLog.Entry entry : logs.get(partition).entries) {
                    for (int record : entry.request.records()) {
                        Sent sent = Objects.requireNonNull(s.sent.get(record));
                        check(isRouted(s, sent, logs.get(partition), partition), record, "is in a wrong partition");
                        check(!"NOT_APPLIED".equals(s.outcomes.get(record)), record, "is stored, but failed");
                        check(present.add(record) || !s.idempotent, record, "is stored twice");
                        Integer before = lastOfKey.put(orderOf(sent, record), record);
                        check(before == null || before < record || !s.idempotent, record, "was overtaken");
                    }
                }
            }
        }
        s.outcomes.forEach((record, outcome) -> {
            check(!outcome.equals("STORED") || present.contains(record), record, "was acknowledged and is not there");
            boolean isNamed = Objects.requireNonNull(s.sent.get(record)).named() != null;
            check(isNamed || !outcome.equals(ChangingTopicSimulation.NO_SUCH_PARTITION), record, "got no partition");
        });
    }

    /** Returns what the records have in common that must stay in order. */
    private static List<?> orderOf(Sent sent, int record) {
        if (sent.named() != null) {
            return List.of("named");
        }
        return sent.key() == null ? List.of(record) : List.of(sent.key()[0], sent.growths());
    }

    private static boolean isRouted(ChangingTopicSimulation s, Sent sent, SimulatedLog log, int partition) {
        if (sent.named() != null) {
            return sent.named() == partition;
        }
        byte[] key = sent.key();
        return key == null
                || s.views.stream()
                        .filter(view -> log.topicId.equals(view.id()))
                        .anyMatch(view ->
                                Murmur2.partitionOf(key, view.partitions().size()) == partition);
    }

    private static void check(boolean condition, int record, String otherwise) {
        ProducerSimulation.require(condition, "record " + record + " " + otherwise);
    }
}
