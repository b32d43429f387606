// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.node.config.NodeConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Voters in this process. A test may take nodes out of the list and add others; those that remain are closed. */
final class VoterCluster implements AutoCloseable {
    final List<TestNode> nodes = new ArrayList<>();
    List<NodeConfig> configs = List.of();

    /** @param settings more lines of YAML for each node */
    void start(Path directory, int voters, String... settings) throws Exception {
        configs = VoterNode.configs(directory, UUID.randomUUID(), voters, settings);
        nodes.addAll(TestNode.startAll(configs));
    }

    @Override
    public void close() throws Exception {
        TestNode.closeAll(nodes);
        nodes.clear();
    }
}
