// SPDX-License-Identifier: Apache-2.0
/** The mapping between MQTT messages and the records of topics. */
@NullMarked
package io.varve.mqttcoordinator.route;

import org.jspecify.annotations.NullMarked;
