// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.client.ItemResult;
import io.varve.client.TopicPartition;
import io.varve.it.process.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.function.Executable;

/** What the long runs that {@code dev/failover-run} starts have in common. */
final class Runs {
    private Runs() {}

    /** Returns the seed at this position of the arguments, or else a new one. */
    static long seed(String[] args, int position) {
        return args.length > position ? Long.parseLong(args[position]) : System.nanoTime();
    }

    /** Returns whether the rounds came to their end. A failure is only printed, because the verdict is still worth having. */
    static boolean completes(Executable rounds) {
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

    /** Ends the process. The directory is kept after a failure, and with {@code -Dvarve.run.keep}. */
    static void exit(Path directory, boolean passed) throws IOException {
        if (passed && !Boolean.getBoolean("varve.run.keep")) {
            Directories.delete(directory);
        } else {
            System.out.println("kept: " + directory);
        }
        System.exit(passed ? 0 : 1);
    }
}
