// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.device;

import io.varve.proto.internal.v1.AttachConnection;
import java.util.List;
import java.util.function.Consumer;

/** Where a listener opens connections. <i>Thread-safe.</i> */
public interface DeviceGateway {
    /**
     * Opens a connection whose CONNECT was authenticated and checked. Packets may follow at once.
     *
     * @param connect the client id is never empty; the will has its client id set; the last two fields are unset
     * @param device receives the events of one turn on the cores' loop, and must only enqueue them; the list then belongs to it
     */
    DeviceConnection open(AttachConnection connect, Consumer<List<ToDevice>> device);
}
