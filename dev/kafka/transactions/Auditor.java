// SPDX-License-Identifier: Apache-2.0
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;

/**
 * Writes the input of dev/transaction-run and checks the output: {@code Auditor SERVERS WORKLOAD INPUT-FILE}. It reads
 * one command per line, and answers with one line that begins with "ok" or describes the failure.
 */
public final class Auditor {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int NODES = 3;

    private final String servers;
    private final String workload;
    private final Admin admin;
    private final Inputs inputs;
    private final Outputs outputs;
    private final TopicReader reader;
    private final Random random = new Random();

    private Auditor(String servers, String workload, Path inputFile) throws Exception {
        this.servers = servers;
        this.workload = workload;
        admin = Admin.create(Map.of("bootstrap.servers", servers, "default.api.timeout.ms", 30_000));
        await(() -> "the three nodes did not start", this::inSync);
        createTopic("input");
        createTopic("output");
        inputs = workload.equals("connect") ? Inputs.toFile(inputFile) : Inputs.toTopic(servers);
        outputs = new Outputs(workload);
        reader = new TopicReader(servers, "read_committed", outputs::add);
    }

    public static void main(String[] args) {
        try {
            Auditor auditor = new Auditor(args[0], args[1], Path.of(args[2]));
            for (Scanner commands = new Scanner(System.in); commands.hasNextLine(); ) {
                System.out.println("ok " + auditor.answer(commands.nextLine()));
            }
            System.exit(0);
        } catch (Exception e) {
            e.printStackTrace();
            System.out.println(e instanceof IllegalStateException ? e.getMessage() : e.toString());
            System.exit(1);
        }
    }

    private Object answer(String command) throws Exception {
        return switch (command) {
            case "start" -> "started";
            case "in-sync" -> await(() -> "some replicas did not rejoin the ISR", this::inSync);
            case "leader" -> await(() -> "the topic output had no leader", this::leader);
            case "coordinator" -> await(() -> "no transaction was open", this::coordinator);
            case "progress" -> progress();
            case "check" -> check();
            default -> throw new IllegalArgumentException("unknown command " + command);
        };
    }

    private void createTopic(String name) throws Exception {
        await(() -> "the topic " + name + " was not created", () -> {
            try {
                NewTopic topic = new NewTopic(name, TopicReader.PARTITIONS, (short) NODES);
                admin.createTopics(List.of(topic)).all().get();
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof TopicExistsException)) {
                    throw e;
                }
            }
            return when(true);
        });
    }

    private Optional<Boolean> inSync() throws Exception {
        Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true))
                .names()
                .get();
        boolean complete = describe(names).stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(partition ->
                        partition.isr().size() == partition.replicas().size());
        return when(complete && admin.describeCluster().nodes().get().size() == NODES);
    }

    /** Returns the leader of a random partition of the output. */
    private Optional<Integer> leader() throws Exception {
        return describe(Set.of("output")).stream()
                .map(topic -> topic.partitions().get(random.nextInt(TopicReader.PARTITIONS)))
                .filter(partition ->
                        partition.leader() != null && !partition.leader().isEmpty())
                .map(partition -> partition.leader().id())
                .findFirst();
    }

    /** Returns a node that coordinates an open transaction. */
    private Optional<Integer> coordinator() throws Exception {
        var open = new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
        return admin.listTransactions(open).allByBrokerId().get().entrySet().stream()
                .filter(node -> !node.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private Collection<TopicDescription> describe(Set<String> topics) throws Exception {
        return admin.describeTopics(topics).allTopicNames().get().values();
    }

    /** Waits for the output of all earlier inputs, and of one input for each key that is sent after this call. */
    private String progress() throws Exception {
        awaitOutputs(inputs.count() + Inputs.KEYS);
        return "%d inputs, %d committed outputs".formatted(inputs.count(), outputs.records());
    }

    private void awaitOutputs(int inputCount) throws Exception {
        Supplier<String> problem = () -> "input %d of %d, with %d outputs committed, had no output"
                .formatted(outputs.firstMissing(), inputs.count(), outputs.records());
        await(problem, () -> {
            reader.poll();
            return when(outputs.firstMissing() >= inputCount && inputs.count() >= inputCount);
        });
    }

    /** Stops the input. The reader that ran during the faults and a new one must both find every output once. */
    private String check() throws Exception {
        await(() -> "the last inputs were not acknowledged", () -> when(inputs.stop()));
        awaitOutputs(inputs.count());
        Map<TopicPartition, Long> ends = TopicReader.highWatermarks(servers);
        readTo(reader, ends);
        outputs.requireComplete(inputs.count());

        Outputs reread = new Outputs(workload);
        AtomicInteger stored = new AtomicInteger();
        try (var committed = new TopicReader(servers, "read_committed", reread::add);
                var all = new TopicReader(servers, "read_uncommitted", record -> stored.incrementAndGet())) {
            readTo(committed, ends);
            readTo(all, ends);
        }
        return "%s; %d aborted records were hidden"
                .formatted(reread.requireComplete(inputs.count()), stored.get() - reread.records());
    }

    private static void readTo(TopicReader reader, Map<TopicPartition, Long> ends) throws Exception {
        await(() -> "a reader did not reach the high watermarks " + ends, () -> when(reader.pollTowards(ends)));
    }

    private static Optional<Boolean> when(boolean condition) {
        return condition ? Optional.of(true) : Optional.empty();
    }

    /** Repeats an attempt until it has a result. An admin call may fail while a node is down, so that is repeated too. */
    private static <T> T await(Supplier<String> problem, Callable<Optional<T>> attempt) throws Exception {
        long began = System.nanoTime();
        while (System.nanoTime() - began < TIMEOUT.toNanos()) {
            try {
                Optional<T> result = attempt.call();
                if (result.isPresent()) {
                    return result.get();
                }
            } catch (ExecutionException e) {
                System.err.println("repeating an admin call after " + e.getCause());
            }
            Thread.sleep(50);
        }
        throw new IllegalStateException(problem.get() + " within " + TIMEOUT.toSeconds() + " s");
    }
}
