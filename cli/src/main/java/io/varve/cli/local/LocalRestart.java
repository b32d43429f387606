// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.WaitIndicator;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/** Restarts one node of a local cluster. Confined to one thread. */
public final class LocalRestart {
    private final Console console;
    private final LocalDirectory local;

    /** @param directory the local cluster's directory */
    public LocalRestart(Console console, Path directory) {
        this.console = console;
        this.local = new LocalDirectory(directory);
    }

    /** Restarts the node, and waits until it is ready. */
    public void restart(int id) throws IOException {
        LocalNode node = local.nodes().stream()
                .filter(one -> one.id() == id)
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        ExitStatus.NOT_FOUND,
                        "NO_LOCAL_CLUSTER",
                        "node " + id + " is not part of the local cluster in " + local.root(),
                        "select another local cluster with --dir, or restart other nodes with --with COMMAND"));
        try (FileChannel lock = local.lock()) {
            try (WaitIndicator wait = WaitIndicator.of(console, "node " + id + " to stop", NodeStop.LIMIT)) {
                new NodeStop(local, console).stop(List.of(node), wait, false);
            }
            LocalNode stopped = node.stopped();
            LocalState state = local.state().orElseThrow().with(stopped);
            local.save(state);
            new ClusterStart(state, local, NodeLauncher.ofThisCommand(), console).run(stopped, LocalUp.LIMIT);
        }
    }
}
