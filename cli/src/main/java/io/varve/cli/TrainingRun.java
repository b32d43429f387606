// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.cli.local.LocalNodes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The commands that {@code make-archives} runs on its temporary cluster. They share a process because a start-up cache
 * records only one.
 */
public final class TrainingRun {
    private static final List<String> COMMANDS = List.of(
            "topic create training --partitions 4",
            "produce training hello --key greeting",
            "consume training --group training",
            "topic list",
            "topic describe training",
            "cluster status -o json");

    /** Small batches reach the JIT compiler's thresholds with little data. The keyed topic is wide enough for the journal. */
    private static final List<String> LOAD = List.of(
            "bench produce --topic training --records 20k --batch-size 8KiB",
            "bench produce --topic training --records 2k --size 100 --rate 2k",
            "bench produce --topic keyed --partitions 48 --keys 1k --records 20k --size 100 --batch-size 2KiB",
            "bench consume --topic training --records 20k");

    private TrainingRun() {}

    /** Each argument is a command to run first. */
    public static void main(String[] args) throws IOException {
        VarveCommand.quietenLibraries();
        LocalNodes.train(Files.createTempDirectory(Path.of(System.getenv("CACHE_DIRECTORY")), "local"));
        List.of(args).forEach(TrainingRun::run);
        COMMANDS.forEach(TrainingRun::run);
        LOAD.forEach(TrainingRun::run);
        System.exit(0);
    }

    private static void run(String command) {
        var console = new Console(System.in, OutputStream.nullOutputStream(), System.err, "", System.getenv());
        int exitCode = VarveCommand.run(console, command.split(" ", -1));
        if (exitCode != 0) {
            System.exit(exitCode);
        }
    }
}
