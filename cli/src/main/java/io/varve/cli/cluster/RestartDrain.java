// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.CommandFailure;
import io.varve.client.VarveException;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.NodeDuty;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Drains a node for its restart. The restart ends the drain; if it does not happen, closing does. <i>Confined to one thread.</i> */
final class RestartDrain implements AutoCloseable {
    private final int nodeId;
    private final Supplier<DescribeClusterResponse> health;
    private final Consumer<NodeDuty> setDuty;
    private final Consumer<String> warn;
    private boolean begun;

    RestartDrain(
            int nodeId, Supplier<DescribeClusterResponse> health, Consumer<NodeDuty> setDuty, Consumer<String> warn) {
        this.nodeId = nodeId;
        this.health = health;
        this.setDuty = setDuty;
        this.warn = warn;
    }

    void begin() {
        begun = true; // A request that fails may still have been applied.
        setDuty.accept(NodeDuty.NODE_DUTY_FOLLOW);
    }

    @Override
    public void close() {
        try {
            if (begun && new RestartHealth(health.get()).isDrained(nodeId)) {
                setDuty.accept(NodeDuty.NODE_DUTY_ALL);
            }
        } catch (CommandFailure | CompletionException | VarveException e) {
            warn.accept("node " + nodeId + " may still be drained; run varve broker drain " + nodeId + " --undo");
        }
    }
}
