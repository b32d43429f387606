// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Latencies;
import io.varve.tools.Pace;
import io.varve.tools.Program;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;

/**
 * The load generator for the log rows of dev/bench/peer. Its argument is the client library, {@code varve} or
 * {@code kafka}. It stays up for the whole benchmark, so its code is compiled as in a long-running application.
 *
 * <p>Each line of input is a command and its {@code name=value} options, separated by tabs. The answer is one line:
 * {@code result} and a JSON object, or {@code error} and a message.
 *
 * <pre>
 * writer servers topic partitions [size | lines] [keys batch linger buffer codec]   opens the producer
 * readers servers topic partitions [groups]   opens one consumer, or one for each group
 * services servers topic partitions producers consumers keys   opens many producers and one consumer group
 * produce millis bytes    sends at full speed until either limit is reached
 * paced millis rate       sends at a fixed rate
 * end-to-end millis       sends a record, waits until the consumer has it, and repeats
 * consume millis [rate]   reads the topic repeatedly with every consumer
 * preload                 reads until the topic is in the page cache
 * backlog millis rate     reads the topic once, and sends at a fixed rate meanwhile
 * compaction millis rate servers log   has the topic "log" compacted, and sends at a fixed rate meanwhile
 * fleet millis bytes [rate]   sends from all services in turn; with a rate, times each record until it is consumed
 * drain                   waits until the services have consumed every record
 * close                   closes the clients, and reports how many records were sent
 * threads                 reports the Linux id of every thread, because the kernel truncates their names
 * </pre>
 */
final class LogLoad {
    private static final Pattern THREAD = Pattern.compile("(?m)^\"([^\"]+)\".* nid=(\\w+)");

    private final String library;
    private final Executor consumerThreads = Executors.newCachedThreadPool(task -> new Thread(task, "consumer"));
    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final List<Receiver> receivers = new ArrayList<>();
    private @Nullable Sender sender;
    private @Nullable Services services;

    private LogLoad(String library) {
        this.library = library;
    }

    public static void main(String[] args) {
        PrintStream answers = System.out;
        System.setOut(System.err); // Libraries log to standard output.
        LogLoad load = new LogLoad(args[0]);
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            String[] words = lines.nextLine().split("\t");
            try {
                answers.println("result\t" + Program.json(load.execute(words[0], Options.parse(words, 1))));
            } catch (Exception e) {
                answers.println("error\t" + e.toString().replaceAll("\\R", " "));
            }
        }
        System.exit(0);
    }

    private Map<String, Number> execute(String command, Options options) throws Exception {
        return switch (command) {
            case "writer" -> openWriter(options);
            case "readers" -> openReaders(options);
            case "services" -> openServices(options);
            case "fleet" -> services().run(options);
            case "drain" -> {
                services().drain();
                yield Map.of();
            }
            case "compaction" -> Compaction.run(options, sender());
            case "preload" -> {
                inParallel(Receiver::readEverything).join();
                yield Map.of();
            }
            case "close" -> close();
            case "threads" -> threads();
            default -> run(command, options);
        };
    }

    /** Every producer and consumer gets its own connections, as separate applications would. */
    private Driver connect(Options options) {
        Driver driver = Driver.open(library, options.text("servers"));
        open.push(driver);
        return driver;
    }

    private Sender sender() {
        return Objects.requireNonNull(sender, "no writer is open");
    }

    private Services services() {
        return Objects.requireNonNull(services, "no services are open");
    }

    private Map<String, Number> openServices(Options options) throws Exception {
        services = new Services(connect(options), options);
        open.push(services);
        services.start(consumerThreads);
        return Map.of();
    }

    private Map<String, Number> openWriter(Options options) throws Exception {
        sender = new Sender(connect(options), options);
        open.push(sender);
        sender.prime(options.partitions());
        return Map.of();
    }

    private Map<String, Number> openReaders(Options options) {
        for (int i = 0; i < Math.max(1, options.number("groups")); i++) {
            String group = options.find("groups").isPresent() ? "bench-" + UUID.randomUUID() : null;
            Driver.Reader reader = connect(options).reader(options.text("topic"), options.partitions(), group);
            Receiver receiver = new Receiver(reader, options.partitions());
            open.push(receiver);
            receivers.add(receiver);
        }
        inParallel(Receiver::prime).join();
        return Map.of();
    }

    private Map<String, Number> run(String workload, Options options) throws Exception {
        Latencies latencies = new Latencies();
        int rate = options.number("rate");
        long recordsBefore = records();
        long bytesBefore = bytes();
        long startNanos = System.nanoTime();
        long deadlineNanos = startNanos + Long.parseLong(options.text("millis")) * 1_000_000;
        switch (workload) {
            case "produce" -> sender().sendAtFullSpeed(deadlineNanos, Long.parseLong(options.text("bytes")));
            case "paced" -> sender().sendAtRate(rate, () -> System.nanoTime() - deadlineNanos >= 0, latencies);
            case "end-to-end" -> exchange(deadlineNanos, latencies);
            case "consume" ->
                inParallel(receiver -> receiver.readRepeatedly(deadlineNanos, new Pace(rate)))
                        .join();
            case "backlog" -> {
                CompletableFuture<Void> reading = inParallel(receiver -> receiver.readOnce(deadlineNanos));
                try {
                    sender().sendAtRate(rate, reading::isDone, latencies);
                } finally {
                    reading.join();
                }
            }
            default -> throw new IllegalArgumentException("there is no command " + workload);
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        Map<String, Number> result = latencies.percentiles();
        result.put("duration", seconds);
        result.put("records", records() - recordsBefore);
        result.put("bytes", bytes() - bytesBefore);
        return result;
    }

    private void exchange(long deadlineNanos, Latencies latencies) throws Exception {
        do {
            long startNanos = System.nanoTime();
            receivers.get(0).expect(sender().sendOne());
            latencies.addSince(startNanos);
            sender().flush();
        } while (System.nanoTime() - deadlineNanos < 0);
    }

    /** A workload with consumers is measured by what they receive. */
    private long records() {
        return receivers.isEmpty()
                ? sender().records()
                : receivers.stream().mapToLong(Receiver::records).sum();
    }

    private long bytes() {
        return receivers.isEmpty()
                ? sender().bytes()
                : receivers.stream().mapToLong(Receiver::bytes).sum();
    }

    private CompletableFuture<Void> inParallel(Consumer<Receiver> work) {
        return CompletableFuture.allOf(receivers.stream()
                .map(receiver -> CompletableFuture.runAsync(() -> work.accept(receiver), consumerThreads))
                .toArray(CompletableFuture<?>[]::new));
    }

    private Map<String, Number> close() throws Exception {
        long sent = (sender == null ? 0 : sender.records()) + (services == null ? 0 : services.records());
        sender = null;
        services = null;
        receivers.clear();
        while (!open.isEmpty()) {
            open.pop().close();
        }
        return Map.of("sent", sent);
    }

    private static Map<String, Number> threads() throws JMException {
        ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
        Object[] arguments = {new String[0]};
        String[] signature = {String[].class.getName()};
        Object dump = ManagementFactory.getPlatformMBeanServer().invoke(commands, "threadPrint", arguments, signature);
        Map<String, Number> ids = new HashMap<>();
        THREAD.matcher(dump.toString())
                .results()
                .forEach(thread -> ids.put(thread.group(1), Long.decode(thread.group(2))));
        return ids;
    }
}
