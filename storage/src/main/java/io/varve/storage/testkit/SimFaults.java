// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.testkit;

import io.varve.storage.testkit.SimFs.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Decides which operations of a simulated file system fail, and in which operation its process crashes.
 *
 * <p><i>Confined to the {@code SimFs} lock.</i>
 */
final class SimFaults {
    private static final String EIO = "Input/output error";

    /** For each kind, the number of operations up to and including the one that fails, or 0 if no failure is planned. */
    private final int[] untilFault = new int[Operation.values().length];

    private final int[] oneIn = new int[Operation.values().length];
    private boolean any;
    private String message = EIO;
    private @Nullable Error error;
    private int untilCrash;

    void failAfter(Operation operation, int count) {
        untilFault[operation.ordinal()] = count;
        any = true;
    }

    void failOneIn(Operation operation, int operations) {
        oneIn[operation.ordinal()] = operations;
        any = true;
    }

    void failWith(String newMessage) {
        message = newMessage;
    }

    void failWithError(Error newError) {
        error = newError;
    }

    void crashAfter(int operations) {
        untilCrash = operations;
    }

    boolean crashPlanned() {
        return untilCrash > 0;
    }

    /** Counts a mutating operation, and returns whether the process crashes in it. */
    boolean crashesNow() {
        return untilCrash > 0 && --untilCrash == 0;
    }

    /** Cancels the one-time faults and the planned crash when a process ends. Random faults stay, because they model a bad disk. */
    void processEnded() {
        java.util.Arrays.fill(untilFault, 0);
        untilCrash = 0;
    }

    void clear() {
        processEnded();
        java.util.Arrays.fill(oneIn, 0);
        any = false;
        error = null;
        message = EIO;
    }

    void check(Operation operation, Path path, SplittableRandom random) throws IOException {
        if (!any) {
            return;
        }
        int kind = operation.ordinal();
        boolean now = untilFault[kind] > 0 && --untilFault[kind] == 0;
        if (!now && (oneIn[kind] == 0 || random.nextInt(oneIn[kind]) != 0)) {
            return;
        }
        Error thrown = error;
        error = null;
        if (thrown != null) {
            throw thrown;
        }
        throw new IOException(path + ": " + message);
    }
}
