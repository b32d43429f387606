// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.readers;

import io.varve.tools.Program;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Recreates and grows topics under every kind of reader, and checks what the readers process against a ledger.
 *
 * <pre>ReaderAudit GRPC_SERVERS KAFKA_SERVERS SECONDS SEED TIMEOUT_SECONDS</pre>
 *
 * <p>It prints "kill N" to have a node killed, and expects a line of input when that node is ready again. Progress and
 * violations go to the output, and every event to the error stream. The exit status is 1 after a violation.
 */
public final class ReaderAudit {
    private static final int TOPICS = 2;

    private ReaderAudit() {}

    public static void main(String[] args) {
        Program.run(() -> {
            Random random = new Random(Long.parseLong(args[3]));
            Run run = new Run(args[0], args[1], Duration.ofSeconds(Long.parseLong(args[4])));
            long endNanos = System.nanoTime() + Long.parseLong(args[2]) * 1_000_000_000;
            Program.spawn(run::watchRestarts);
            List<Thread> topics = new ArrayList<>();
            for (int number = 0; number < TOPICS; number++) {
                Scenario scenario = new Scenario(run, number, new Random(random.nextLong()));
                topics.add(Program.spawn(() -> scenario.runUntil(endNanos)));
            }
            Program.spawn(() -> {
                for (Run.sleep(45_000); System.nanoTime() - endNanos < 0; Run.sleep(random.nextInt(45_000, 120_000))) {
                    run.kill(random.nextInt(1, 4), 0);
                }
            });
            Program.spawn(() -> {
                while (true) {
                    Run.sleep(30_000);
                    run.printProgress();
                }
            });
            for (Thread topic : topics) {
                topic.join();
            }
            run.printProgress();
            System.out.println(run.hasViolations() ? "FAILED" : "PASSED");
            Runtime.getRuntime().halt(run.hasViolations() ? 1 : 0);
        });
    }
}
