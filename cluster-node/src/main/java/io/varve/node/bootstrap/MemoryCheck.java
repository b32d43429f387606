// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import com.sun.management.OperatingSystemMXBean;
import io.varve.node.config.MemoryConfig;
import io.varve.node.config.MemoryPlan;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns at start-up if the node can outgrow its machine, its container or its direct memory. The kernel kills such a process silently. */
final class MemoryCheck {

    private static final Logger LOG = LoggerFactory.getLogger(MemoryCheck.class);
    /** The JVM's overhead under load: classes, compiled code, thread stacks and the garbage collector. */
    private static final long JVM_OVERHEAD_BYTES = 192L << 20;

    private MemoryCheck() {}

    static void warn(MemoryConfig memory) {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
            long heap = MemoryPlan.CURRENT.heapBytes();
            long direct = MemoryPlan.CURRENT.directBytes();
            warning(heap, direct, system.getTotalMemorySize()).ifPresent(LOG::warn);
            warning(memory, MemoryPlan.CURRENT).ifPresent(LOG::warn);
        }
    }

    /** @param total the memory of the container or the machine, in bytes */
    static Optional<String> warning(long heap, long direct, long total) {
        return heap + direct + JVM_OVERHEAD_BYTES <= total
                ? Optional.empty()
                : Optional.of(
                        ("%d MiB of heap (-Xmx), %d MiB of direct memory (-XX:MaxDirectMemorySize) and %d MiB of JVM"
                                        + " overhead exceed the %d MiB of this machine or container, so the kernel may kill the"
                                        + " node under load; add memory, or lower these options")
                                .formatted(heap >> 20, direct >> 20, JVM_OVERHEAD_BYTES >> 20, total >> 20));
    }

    static Optional<String> warning(MemoryConfig memory, MemoryPlan plan) {
        long budgets = memory.chunkBudgetBytes() + memory.readBudgetBytes() + memory.tailCacheBytes();
        // A batch can wait for its segment after the tail cache has evicted it. The read cache adds nothing, because it
        // borrows from the read budget.
        long more = DataDirectoryStep.journalSettings(memory).writeBehindBytes() + plan.replicationBytes();
        return budgets + more <= plan.directBytes()
                ? Optional.empty()
                : Optional.of(
                        ("chunk.budget.bytes, read.budget.bytes and tail.cache.bytes add up to %d MiB, and replication"
                                        + " and batches that wait for their segments take up to %d MiB more, but the node has %d"
                                        + " MiB of direct memory and can run out of it: lower these settings, or raise"
                                        + " VARVE_MEMORY")
                                .formatted(budgets >> 20, more >> 20, plan.directBytes() >> 20));
    }
}
