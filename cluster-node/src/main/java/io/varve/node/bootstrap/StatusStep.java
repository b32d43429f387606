// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.node.config.MembershipConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.inspection.InspectionServices;
import java.time.Duration;

/** Lets other nodes see what this node's start waits for, and feeds the node's contact with the cluster into its health. */
record StatusStep(CoreSteps base, PushStep push, NodeHealth health) implements NodeStep {

    @Override
    public String name() {
        return "status";
    }

    @Override
    public void start() {
        MembershipConfig membership = base.config().cluster().membership();
        Duration lease = membership.sessionTimeout().multipliedBy(4).dividedBy(5);
        base.registration().onIsolated(isolated -> {
            if (isolated) {
                health.controllerLost(lease);
            } else {
                health.controllerFound();
            }
        });
        // Only the complete report asks for the links, and it is served after replication has started.
        health.watchLinks(() -> push.push().failures());
        base.serve(InspectionServices.whileStarting(base.nodeId(), health));
    }
}
