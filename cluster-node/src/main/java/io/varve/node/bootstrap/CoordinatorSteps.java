// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.coordinator.InternalTopic;
import java.util.List;

/** The steps of the coordinators, which all start before the first partition leads. */
record CoordinatorSteps(GroupsStep groups, TransactionsStep transactions, QueuesStep queues, MqttStep mqtt) {
    /** Returns what partitions tell when they begin or cease to lead. */
    List<InternalTopic> topics() {
        return List.of(
                groups.led(),
                transactions.transactions().local().topic(),
                queues.topic(),
                mqtt.node().topic());
    }

    void onIsolated(boolean isolated) {
        groups.coordinator().runtime().onIsolated(isolated);
        transactions.transactions().coordinator().runtime().onIsolated(isolated);
        queues.onIsolated(isolated);
        mqtt.node().cores().runtime().onIsolated(isolated);
    }
}
