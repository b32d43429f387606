// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A process's status from {@code /proc/PID/stat}. Immutable.
 *
 * @param state one letter, see proc(5)
 * @param cpuTicks the user and system CPU time, in clock ticks
 * @param startTicks the start time, in clock ticks since boot
 */
public record ProcessStat(long pid, char state, long cpuTicks, long startTicks) {
    /** USER_HZ, which is 100 on every Linux that Java runs on. */
    public static final double TICKS_PER_SECOND = 100;

    // The field numbers of proc(5), relative to the state, which is field 3.
    private static final int UTIME = 14 - 3;
    private static final int STIME = 15 - 3;
    private static final int STARTTIME = 22 - 3;

    /** Returns empty when there is no such process, or no /proc. */
    public static Optional<ProcessStat> of(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
            // The name in parentheses may hold spaces and parentheses itself.
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return Optional.of(new ProcessStat(
                    pid,
                    fields[0].charAt(0),
                    Long.parseLong(fields[UTIME]) + Long.parseLong(fields[STIME]),
                    Long.parseLong(fields[STARTTIME])));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns whether the process has exited but has not been reaped. In a container, it may never be reaped. */
    public boolean isZombie() {
        return state == 'Z' || state == 'X';
    }

    public double cpuSeconds() {
        return cpuTicks / TICKS_PER_SECOND;
    }
}
