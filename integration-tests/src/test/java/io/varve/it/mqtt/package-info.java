// SPDX-License-Identifier: Apache-2.0
/** Tests with HiveMQ's and Paho's MQTT clients on real nodes. */
@NullMarked
package io.varve.it.mqtt;

import org.jspecify.annotations.NullMarked;
