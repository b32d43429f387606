// SPDX-License-Identifier: Apache-2.0
/** The protocol of one MQTT connection, without its socket. */
@NullMarked
package io.varve.mqtt.connection;

import org.jspecify.annotations.NullMarked;
