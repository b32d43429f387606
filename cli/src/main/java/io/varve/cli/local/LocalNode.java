// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.varve.cli.ProcessStat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A node that was started here, as remembered in {@code local.json}. Immutable.
 *
 * @param pid of the process; 0 when it was stopped
 * @param startTicks when that process began, as the kernel counts: tells it from a later one with the same pid
 */
record LocalNode(
        @JsonProperty("id") int id,
        @JsonProperty("portBase") int portBase,
        @JsonProperty("pid") long pid,
        @JsonProperty("startTicks") long startTicks) {

    static LocalNode stopped(int id, int portBase) {
        return new LocalNode(id, portBase, 0, 0);
    }

    LocalNode startedAs(ProcessStat process) {
        return new LocalNode(id, portBase, process.pid(), process.startTicks());
    }

    NodeAddresses addresses() {
        return new NodeAddresses(portBase);
    }

    /** Whether its process works in this directory of a node. One that a copy of the directory remembers does not. */
    boolean worksIn(Path nodeDirectory) {
        try {
            return Files.isSameFile(Path.of("/proc", String.valueOf(pid), "cwd"), nodeDirectory);
        } catch (IOException e) {
            // A process of somebody else's, or a directory that was deleted under it: nothing speaks against it.
            return true;
        }
    }

    /** The listener's address. Empty unless the node's process listens there: another program may hold the port, such as Kafka itself. */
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
