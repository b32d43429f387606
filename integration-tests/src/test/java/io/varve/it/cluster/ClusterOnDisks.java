// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterDisks;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.NodeFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/** Three nodes under load, each with a disk of its own. Confined to one thread. */
record ClusterOnDisks(ClusterDisks disks, LoadedCluster cluster) implements AutoCloseable {

    /**
     * Returns when records are acknowledged.
     *
     * @param adjust more settings of a node, whose data is on its disk already
     */
    static ClusterOnDisks start(
            Path directory, int diskMib, UnaryOperator<NodeFiles> adjust, SteadyLoad.Settings load, long seed)
            throws IOException {
        ClusterDisks disks = ClusterDisks.create(directory, LoadedCluster.NODES, diskMib);
        try {
            ClusterProcesses nodes = ClusterProcesses.format(
                    directory,
                    LoadedCluster.NODES,
                    (id, files) ->
                            adjust.apply(files.dataIn(disks.of(id).directory().resolve("data"))));
            return new ClusterOnDisks(disks, LoadedCluster.start(nodes, load, seed));
        } catch (IOException | RuntimeException | AssertionError e) {
            disks.close();
            throw e;
        }
    }

    /** The metadata log on a disk that does not fail. */
    static NodeFiles withRaftElsewhere(NodeFiles files) {
        return files.with(
                "raft.directory", '"' + files.workDirectory().resolve("raft").toString() + '"');
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        disks.close();
    }
}
