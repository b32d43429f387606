// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.varve.cli.ProcessStat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A node's entry in {@code local.json}. Immutable.
 *
 * @param pid the process id, or 0 if the node was stopped
 * @param startTicks the process's start time in clock ticks, which distinguishes it from a later process with the same pid
 */
record LocalNode(
        @JsonProperty("id") int id,
        @JsonProperty("portBase") int portBase,
        @JsonProperty("pid") long pid,
        @JsonProperty("startTicks") long startTicks) {

    static LocalNode stopped(int id, int portBase) {
        return new LocalNode(id, portBase, 0, 0);
    }

    LocalNode stopped() {
        return stopped(id, portBase);
    }

    LocalNode startedAs(ProcessStat process) {
        return new LocalNode(id, portBase, process.pid(), process.startTicks());
    }

    NodeAddresses addresses() {
        return new NodeAddresses(portBase);
    }

    /** Returns whether this is the process's working directory. It is not if {@code local.json} was copied from a running cluster. */
    boolean worksIn(Path nodeDirectory) {
        try {
            return Files.isSameFile(Path.of("/proc", String.valueOf(pid), "cwd"), nodeDirectory);
        } catch (IOException e) {
            // The process may belong to another user, or its directory may be deleted. Assume that it matches.
            return true;
        }
    }

    /** Returns the listener's address, or empty if the node does not listen there. Another program, such as Kafka, may hold the port. */
    Optional<String> address(OptionalListener listener) {
        return addresses().port(listener).stream()
                .filter(port -> isAlive() && PortOwner.isListening(pid, port))
                .mapToObj(port -> "localhost:" + port)
                .findFirst();
    }

    boolean isAlive() {
        return pid > 0
                && ProcessStat.of(pid)
                        .filter(process -> process.startTicks() == startTicks && !process.isZombie())
                        .isPresent();
    }
}
