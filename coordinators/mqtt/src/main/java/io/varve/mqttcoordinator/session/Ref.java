// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.coordinator.v1.LogPosition;

/** Refers to a record. Sessions hold these instead of payloads. <i>Immutable.</i> */
record Ref(DataPartition partition, long offset) {
    static Ref of(LogPosition position) {
        return new Ref(DataPartition.of(position), position.getOffset());
    }

    LogPosition position() {
        return partition.at(offset);
    }
}
