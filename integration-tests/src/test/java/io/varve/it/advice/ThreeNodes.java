// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import io.varve.client.VarveClient;
import io.varve.it.cluster.LoopbackNetwork;
import io.varve.it.process.ClusterDisks;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.LoopDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One cluster for the tests of a class, with disks and a network that can fail. Each test leaves it healthy. */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ThreeNodes {
    ClusterDisks disks;
    ClusterProcesses nodes;
    LoopbackNetwork network;
    Machines machines;

    /** The node that was the controller when the test began. */
    int controller;

    /** The two other nodes. */
    int witness;

    int victim;

    /** Asks the controller. */
    Operator operator;

    abstract Map<String, Object> settings();

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        LoopDisk.assumePossible();
        disks = ClusterDisks.create(directory, 3, 768);
        nodes = ClusterProcesses.format(
                directory,
                3,
                (id, files) -> files.dataIn(disks.of(id).directory().resolve("data"))
                        .withoutWatermarks()
                        .with(settings()));
        network = LoopbackNetwork.between(nodes);
        machines = new Machines(nodes);
        nodes.startAll();
        machines.at(1).awaitHealthy();
        machines.at(1).run("topic create orders --partitions 3 --replicas 3");
    }

    @BeforeEach
    void chooseNodes() throws IOException {
        network.reconnect();
        for (int node : nodes.ids()) {
            machines.at(node).awaitHealthy();
        }
        try (VarveClient client = nodes.client()) {
            controller = client.admin().describeCluster().join().controllerId();
        }
        witness = controller % 3 + 1;
        victim = witness % 3 + 1;
        operator = machines.at(controller);
    }

    @AfterAll
    void stop() throws IOException {
        if (nodes != null) {
            nodes.close();
        }
        if (network != null) {
            network.close();
        }
        if (disks != null) {
            disks.close();
        }
    }

    void kill(int node) throws IOException {
        nodes.kill(node);
        network.refuse(node);
    }

    void revive(int node) throws IOException {
        network.open(node);
        nodes.launch(node);
    }
}
