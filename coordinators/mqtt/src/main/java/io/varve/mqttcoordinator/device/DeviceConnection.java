// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.device;

import java.util.List;

/** The cores' end of one connection. <i>Thread-safe</i>; calls of one thread stay in order. */
public interface DeviceConnection {
    /** Passes on the packets of one read. The list now belongs to the cores. The listener bounds what is unanswered. */
    void send(List<FromDevice> packets);
}
