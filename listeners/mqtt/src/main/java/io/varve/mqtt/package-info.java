// SPDX-License-Identifier: Apache-2.0
/** The listener for MQTT 3.1.1 and 5.0, over TCP, TLS and WebSocket. */
@NullMarked
package io.varve.mqtt;

import org.jspecify.annotations.NullMarked;
