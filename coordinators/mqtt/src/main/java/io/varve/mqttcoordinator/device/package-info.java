// SPDX-License-Identifier: Apache-2.0
/** The interface between a listener, which owns a device's socket, and the MQTT cores. */
@NullMarked
package io.varve.mqttcoordinator.device;

import org.jspecify.annotations.NullMarked;
