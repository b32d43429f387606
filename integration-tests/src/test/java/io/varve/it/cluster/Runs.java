// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.cli.Console;
import io.varve.cli.VarveCommand;
import io.varve.client.ItemResult;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.history.AcknowledgedRecordsChecker;
import io.varve.it.load.ReadBack;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Directories;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.function.Executable;

/** What the long runs that {@code dev/failover-run} starts have in common. */
public final class Runs {
    /** Whether {@code --smoke} was given: a run takes the same steps with less load and shorter measurements. */
    public static final boolean SMOKE = Boolean.getBoolean("varve.run.smoke");

    record Output(int exitCode, String text) {}

    private Runs() {}

    /** Returns the records per second of a run's load, which {@code -Dvarve.run.rate} overrides. */
    public static int rate(int atFullSize) {
        return Integer.getInteger("varve.run.rate", SMOKE ? 100 : atFullSize);
    }

    /** Prints the errors that the nodes logged, such as a broken invariant, and returns whether there were any. */
    public static boolean loggedErrors(ClusterProcesses nodes) throws IOException {
        List<String> errors = nodes.errorLines();
        errors.stream().limit(20).forEach(System.out::println);
        return !errors.isEmpty();
    }

    /** Ends the load, and returns whether no send failed and the topic has every acknowledged record exactly once. */
    public static boolean keptRecords(VarveClient client, SteadyLoad load) {
        load.close();
        List<Object> problems = new ArrayList<>(load.failures());
        ReadBack.all(client, Set.copyOf(load.partitions()))
                .forEach((partition, records) -> problems.addAll(
                        AcknowledgedRecordsChecker.check(partition.toString(), load.histories(partition), records)));
        System.out.printf("%d records acknowledged; %d problems%n", load.acknowledged(), problems.size());
        problems.stream().limit(20).forEach(System.out::println);
        return problems.isEmpty();
    }

    /** Returns the seed at this position of the arguments, or else a new one. */
    static long seed(String[] args, int position) {
        return args.length > position ? Long.parseLong(args[position]) : System.nanoTime();
    }

    /** Returns whether the rounds came to their end. A failure is only printed, because the verdict is still worth having. */
    public static boolean completes(Executable rounds) {
        try {
            rounds.execute();
            return true;
        } catch (Throwable e) {
            System.out.println();
            e.printStackTrace(System.out);
            return false;
        }
    }

    static void requireAll(List<ItemResult<TopicPartition>> results) {
        for (ItemResult<TopicPartition> result : results) {
            result.error().ifPresent(error -> {
                throw new AssertionError("the request for " + result.item() + " was refused", error);
            });
        }
    }

    /** Runs the command line in this process, which saves the start of a JVM. */
    static Output varve(String bootstrap, String input, String... command) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        Console console = new Console(
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                text,
                new PrintStream(text, true, StandardCharsets.UTF_8),
                "",
                Map.of("VARVE_BOOTSTRAP", bootstrap));
        int exitCode = VarveCommand.run(console, command);
        return new Output(exitCode, text.toString(StandardCharsets.UTF_8));
    }

    /** Ends the process. The directory is kept after a failure, and with {@code -Dvarve.run.keep}. */
    public static void exit(Path directory, boolean passed) throws IOException {
        if (passed && !Boolean.getBoolean("varve.run.keep")) {
            Directories.delete(directory);
        } else {
            System.out.println("kept: " + directory);
        }
        System.out.println(passed ? "PASSED" : "FAILED");
        System.exit(passed ? 0 : 1);
    }
}
