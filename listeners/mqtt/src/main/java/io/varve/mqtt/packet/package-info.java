// SPDX-License-Identifier: Apache-2.0
/** Checks, decodes and encodes single MQTT packets. */
@NullMarked
package io.varve.mqtt.packet;

import org.jspecify.annotations.NullMarked;
