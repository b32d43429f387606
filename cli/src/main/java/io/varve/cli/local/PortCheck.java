// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Optional;

/** Checks a cluster's ports before its nodes start, because a node cannot name the process that holds a port. Stateless. */
final class PortCheck {
    private PortCheck() {}

    /** Fails if a required port of a stopped node is in use. */
    static void of(LocalState state, LocalDirectory local) {
        for (LocalNode node : state.dead()) {
            node.addresses().ports().forEach((use, port) -> {
                if (!PortOwner.isFree(port)) {
                    throw taken(use + " port " + port + " of node " + node.id(), PortOwner.of(port), state, local);
                }
            });
        }
    }

    /** Prevents other commands from starting a cluster with the same ports until the socket is closed. */
    static ServerSocket lockStart(LocalState state) {
        int port = state.nodes().get(0).addresses().startPort();
        try {
            return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw CommandFailure.addressInUse(
                    "port " + port + " is in use"
                            + PortOwner.of(port)
                                    .map(owner -> " by " + owner.name())
                                    .orElse("")
                            + ", which means that another cluster with these ports is starting",
                    "wait for it, or use other ports: varve local up --dir DIR --port-base PORT");
        }
    }

    private static CommandFailure taken(
            String what, Optional<PortOwner> owner, LocalState state, LocalDirectory local) {
        Optional<Path> twin = owner.flatMap(PortOwner::localCluster)
                .filter(path -> new LocalDirectory(path)
                        .state()
                        .filter(other ->
                                other.clusterId() != null && other.clusterId().equals(state.clusterId()))
                        .isPresent());
        if (twin.isPresent()) {
            return CommandFailure.addressInUse(
                    "the cluster in " + twin.get() + " is running, and the one in " + local.root()
                            + " is a copy of it or its"
                            + " original: both use the same ports, so only one of them can run at a time",
                    "stop the running cluster with varve local down --dir " + twin.get()
                            + ", or create an empty one with varve local up --dir DIR --port-base PORT");
        }
        return CommandFailure.addressInUse(
                "the " + what + " is in use by " + owner.map(PortOwner::name).orElse("another process"),
                "stop that process, or use other ports: varve local up --dir DIR --port-base PORT");
    }
}
