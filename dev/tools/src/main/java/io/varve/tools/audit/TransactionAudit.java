// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.client.PartitionDescription;
import io.varve.tools.Audit;
import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes the numbers from 0 upwards at a steady rate as the input of dev/campaigns/transaction-run, and checks the output. */
final class TransactionAudit extends Audit {
    private static final int PAUSE_MILLIS = 25;

    private final String servers;
    private final String workload;
    private final Admin admin;
    private final Outputs outputs;
    private final TopicReader<String> reader;
    private final Thread writer;
    private final AtomicInteger inputs = new AtomicInteger();
    private volatile boolean isStopping;

    TransactionAudit(List<String> args) throws Exception {
        super(args.get(0));
        servers = args.get(1);
        workload = args.get(2);
        outputs = new Outputs(workload);
        admin = Admin.create(Map.of("bootstrap.servers", servers, "default.api.timeout.ms", 30_000));
        createTopic("input");
        createTopic("output");
        reader = new TopicReader<>(servers, "output", TopicReader.COMMITTED, new StringDeserializer(), outputs::add);
        writer = Program.spawn(workload.equals("connect") ? () -> append(Path.of(args.get(3))) : this::produce);
    }

    private void produce() throws InterruptedException {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                servers,
                "delivery.timeout.ms",
                Integer.MAX_VALUE,
                "max.block.ms",
                Integer.MAX_VALUE,
                "linger.ms",
                50);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int input = 0; !isStopping; input = inputs.incrementAndGet()) {
                var record = new ProducerRecord<>("input", "k" + input % Outputs.KEYS, "" + input);
                producer.send(record, (stored, error) -> Program.fail(error));
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }

    private void append(Path file) throws IOException, InterruptedException {
        for (int input = 0; !isStopping; input = inputs.incrementAndGet()) {
            Files.writeString(file, input + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    @Override
    public Object answer(String[] command) throws Exception {
        switch (command[0]) {
            case "start" -> {}
            case "in-sync" -> require("some replicas did not rejoin the ISR", this::isInSync);
            case "leader" -> {
                return anyNode("the topic output had no leader", this::leaders);
            }
            case "coordinator" -> {
                return anyNode("no transaction was open", this::coordinators);
            }
            // This includes one input for each key that is sent after the command.
            case "progress" -> awaitOutputs(inputs.get() + Outputs.KEYS);
            case "check" -> {
                return check();
            }
            default -> throw new IllegalArgumentException("unknown command " + command[0]);
        }
        return status();
    }

    @Override
    protected String status() {
        return "%d inputs, %d committed outputs".formatted(inputs.get(), outputs.records());
    }

    private int anyNode(String otherwise, Callable<List<Integer>> candidates) throws Exception {
        List<Integer> found = new ArrayList<>();
        require(otherwise, () -> found.addAll(candidates.call()));
        return found.get(ThreadLocalRandom.current().nextInt(found.size()));
    }

    private List<Integer> leaders() {
        return client.admin().describeTopic("output").join().partitions().stream()
                .map(PartitionDescription::leader)
                .filter(leader -> leader > 0)
                .toList();
    }

    /** Returns the nodes that coordinate an open transaction. */
    private List<Integer> coordinators() throws Exception {
        var open = new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
        return admin.listTransactions(open).allByBrokerId().get().entrySet().stream()
                .filter(node -> !node.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .toList();
    }

    private void awaitOutputs(int count) throws Exception {
        boolean arrived = await(TIMEOUT, () -> {
            reader.poll();
            return outputs.firstMissing() >= count && inputs.get() >= count;
        });
        if (!arrived) {
            throw new IllegalStateException("input %d had no output within %d s; %s"
                    .formatted(outputs.firstMissing(), TIMEOUT.toSeconds(), status()));
        }
    }

    /** Stops the input. The reader that ran during the faults and a new one must both find every output once. */
    private String check() throws Exception {
        isStopping = true;
        require("the last inputs were not acknowledged", () -> !writer.isAlive());
        awaitOutputs(inputs.get());
        reader.readToEnd();
        outputs.requireComplete(inputs.get());

        Outputs reread = new Outputs(workload);
        long committed = TopicReader.readText(servers, "output", TopicReader.COMMITTED, reread::add);
        long stored = TopicReader.readText(servers, "output", Map.of(), record -> {});
        return "%s; %d aborted records were hidden".formatted(reread.requireComplete(inputs.get()), stored - committed);
    }
}
