// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.Interruption;
import io.varve.cli.Subcommand;
import io.varve.cli.Units;
import io.varve.cli.local.TemporaryCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "demo",
        description = {
            "Kill a leader under load and check that no record is lost.",
            "The demo starts three temporary nodes, produces records, and reads them with a consumer group of two members. It kills a leader and a consumer,"
                    + " restarts the node, and checks that every acknowledged record was read and is in each replica's log exactly once. It touches no other cluster.",
            "The exit code is 0 if no record is missing and no send failed, and the temporary files are then deleted. Otherwise they are kept for diagnosis.",
        },
        footer = {
            "  varve demo",
            "  # Send the lines of a file, and keep the nodes' directories.",
            "  varve demo --input /var/log/syslog --keep"
        })
public final class DemoCommand extends Subcommand {
    private static final int DEFAULT_RECORDS = 20_000;
    private static final int MAX_RECORDS = 5_000_000;
    private static final int NODES = 3;

    @Option(
            names = "--input",
            paramLabel = "FILE",
            description = "Send the lines of this file (default: generated events).")
    private @Nullable Path input;

    @Option(
            names = "--records",
            paramLabel = "N",
            converter = Units.Count.class,
            description =
                    "The number of records to send, 1 to 5m. A file with fewer lines is repeated (default: 20k, or the number of lines in the file).")
    private @Nullable Long records;

    @Option(
            names = "--keep",
            description = "Keep the nodes' directories and a ledger of all records, and print their location.")
    private boolean keep;

    @Override
    public Integer call() throws IOException {
        int count = count();
        AtomicBoolean interrupted = new AtomicBoolean();
        try (RecordValues values = input == null ? RecordValues.events() : RecordValues.lines(input);
                TemporaryCluster cluster = TemporaryCluster.create(console(), "varve-demo-", NODES, keep)) {
            DemoRun run = new DemoRun(console(), cluster, count);
            try (Interruption interruption =
                    Interruption.stopsBy(() -> interrupt(interrupted, cluster, run), Duration.ZERO)) {
                boolean clean = run(run, values, cluster, interrupted);
                return clean ? ExitStatus.OK.code() : ExitStatus.FAILURE.code();
            }
        } catch (Console.OutputClosed e) {
            throw CommandFailure.ioError("standard output was closed before anything was checked", "");
        } catch (IOException | RuntimeException e) {
            if (interrupted.get()) {
                // The shutdown hook killed the nodes, which caused this failure. The signal sets the exit code.
                return ExitStatus.FAILURE.code();
            }
            throw e;
        }
    }

    private boolean run(DemoRun run, RecordValues values, TemporaryCluster cluster, AtomicBoolean interrupted)
            throws IOException {
        boolean over = false;
        try {
            over = run.run(values);
            return over;
        } catch (Console.OutputClosed e) {
            over = true;
            throw e;
        } finally {
            if (!over && !interrupted.get()) {
                cluster.keep();
            }
            // Clean up while the shutdown hook is still installed.
            cluster.close();
            keepLedger(run, cluster);
        }
    }

    private void interrupt(AtomicBoolean interrupted, TemporaryCluster cluster, DemoRun run) {
        interrupted.set(true);
        run.abandonSends();
        cluster.close();
        keepLedger(run, cluster);
    }

    private static void keepLedger(DemoRun run, TemporaryCluster cluster) {
        if (cluster.isKept()) {
            run.writeLedger();
        }
    }

    private int count() throws IOException {
        long lines = input == null ? DEFAULT_RECORDS : RecordValues.countLines(input);
        if (lines == 0) {
            throw CommandFailure.usage(input + " has no lines", "omit --input to send generated events");
        }
        long wanted = records == null ? Math.min(lines, MAX_RECORDS) : records;
        if (wanted < 1 || wanted > MAX_RECORDS) {
            throw CommandFailure.usage(
                    "--records must be from 1 to " + Units.grouped(MAX_RECORDS) + ", not " + Units.grouped(wanted),
                    "omit it to send " + Units.grouped(DEFAULT_RECORDS) + " records");
        }
        return (int) wanted;
    }
}
