// SPDX-License-Identifier: Apache-2.0
/** The MQTT cores of one node, assembled on one loop. docs/internals/mqtt.md has their rules. */
@NullMarked
package io.varve.mqttcoordinator;

import org.jspecify.annotations.NullMarked;
