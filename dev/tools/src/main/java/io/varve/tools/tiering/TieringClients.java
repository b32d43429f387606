// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.tiering;

import io.varve.client.VarveClient;
import io.varve.tools.Program;
import io.varve.tools.mirror.MirrorClients;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/**
 * Runs all clients of a tiering campaign in one JVM. It has the commands of {@link MirrorClients}, and these:
 *
 * <pre>
 * offsets TOPIC WHICH                      by partition: the start, local (start), tiered (last remote offset) or end
 * alter TOPIC CONFIG=VALUE...
 * create-on-1 TOPIC PARTITIONS CONFIG=VALUE...         with one replica, on node 1
 * move TOPIC NODE                          reassigns partition 0
 * write RATE SEED TOPIC..., write-stop, write-abandon, resume   see {@link AuditedLoad}
 * written TOPIC PARTITION                  the offset and the number of each acknowledged record
 * verify GRPC SOURCE TOPIC UNTIL_MS, look-up GRPC      see {@link Readers}
 * paced TOPIC RATE RECORDS                 see {@link Timings}, as for the next three, which read only remote offsets
 * read TOPIC, read-one TOPIC OFFSET, scatter TOPIC READERS SECONDS
 * </pre>
 */
final class TieringClients {
    private static final Map<String, OffsetSpec> OFFSETS = Map.of(
            "start", OffsetSpec.earliest(),
            "local", OffsetSpec.earliestLocal(),
            "tiered", OffsetSpec.latestTiered(),
            "end", OffsetSpec.latest());

    private final MirrorClients others = new MirrorClients();
    private @Nullable AuditedLoad load;

    public static void main(String[] args) {
        Program.run(() -> Program.serve(new TieringClients()::answer));
    }

    private Object answer(String line) {
        List<String> words = List.of(line.split(" "));
        try {
            Object answer = run(words.get(0), words.get(1), words.subList(2, words.size()));
            return answer == null ? others.answer(line) : answer;
        } catch (Exception e) {
            Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
            return "error: " + String.valueOf(cause).replace('\n', ' ');
        }
    }

    /** Returns null for a command that this class does not have. */
    private @Nullable Object run(String command, String servers, List<String> words) throws Exception {
        Admin admin = others.admin(servers);
        Timings timings = new Timings(servers);
        return switch (command) {
            case "offsets" -> {
                Map<Integer, Long> sorted = new TreeMap<>();
                offsets(admin, words.get(0), words.get(1)).forEach((id, offset) -> sorted.put(id.partition(), offset));
                yield sorted.values();
            }
            case "alter" -> alter(admin, words.get(0), MirrorClients.settings(words));
            case "create-on-1" -> createOnNode1(admin, words.get(0), number(words, 1), MirrorClients.settings(words));
            case "move" -> move(admin, words.get(0), number(words, 1));
            case "write" -> {
                load = new AuditedLoad(servers, number(words, 0), number(words, 1), words.subList(2, words.size()));
                yield true;
            }
            case "write-stop", "write-abandon" -> load().stop(command.equals("write-abandon"));
            case "resume" -> load().resume();
            case "written" ->
                load().written(words.get(0), number(words, 1)).all().stream()
                        .map(seen -> List.of(seen.offset(), seen.content().number()))
                        .toList();
            case "verify", "look-up" -> {
                try (VarveClient client = VarveClient.builder()
                        .bootstrap(words.get(0))
                        .requestTimeout(Duration.ofMinutes(2))
                        .build()) {
                    Readers readers = new Readers(servers, admin, client, load());
                    yield command.equals("verify")
                            ? readers.verify(words.get(1), words.get(2), Long.parseLong(words.get(3)))
                            : (Object) readers.lookUpTimes();
                }
            }
            case "paced" -> timings.paced(words.get(0), number(words, 1), number(words, 2));
            case "read" -> timings.read(offsets(admin, words.get(0), "local"), 0);
            case "read-one" ->
                timings.read(Map.of(new TopicPartition(words.get(0), 0), number(words, 1) + 1L), number(words, 1));
            case "scatter" ->
                timings.scatter(offsets(admin, words.get(0), "local"), number(words, 1), number(words, 2));
            default -> null;
        };
    }

    private AuditedLoad load() {
        return Objects.requireNonNull(load, "no load was started");
    }

    private static Map<TopicPartition, Long> offsets(Admin admin, String topic, String which) throws Exception {
        Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
        for (var described :
                admin.describeTopics(List.of(topic)).allTopicNames().get().values()) {
            described
                    .partitions()
                    .forEach(one -> asked.put(new TopicPartition(topic, one.partition()), OFFSETS.get(which)));
        }
        Map<TopicPartition, Long> offsets = new HashMap<>();
        admin.listOffsets(asked).all().get().forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    private static boolean alter(Admin admin, String topic, Map<String, String> configs) throws Exception {
        List<AlterConfigOp> changes = configs.entrySet().stream()
                .map(one -> new AlterConfigOp(new ConfigEntry(one.getKey(), one.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), changes))
                .all()
                .get();
        return true;
    }

    private static boolean createOnNode1(Admin admin, String topic, int partitions, Map<String, String> configs)
            throws Exception {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            replicas.put(partition, List.of(1));
        }
        admin.createTopics(List.of(new NewTopic(topic, replicas).configs(configs)))
                .all()
                .get();
        return true;
    }

    private static boolean move(Admin admin, String topic, int node) throws Exception {
        var replicas = new NewPartitionReassignment(List.of(node));
        admin.alterPartitionReassignments(Map.of(new TopicPartition(topic, 0), Optional.of(replicas)))
                .all()
                .get();
        return true;
    }

    private static int number(List<String> words, int index) {
        return Integer.parseInt(words.get(index));
    }
}
