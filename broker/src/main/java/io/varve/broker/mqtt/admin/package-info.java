// SPDX-License-Identifier: Apache-2.0
/** The administration of MQTT: routes, sessions and retained messages. */
@NullMarked
package io.varve.broker.mqtt.admin;

import org.jspecify.annotations.NullMarked;
