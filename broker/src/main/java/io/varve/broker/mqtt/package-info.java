// SPDX-License-Identifier: Apache-2.0
/** Connects the MQTT cores to a node's logs and metadata. */
@NullMarked
package io.varve.broker.mqtt;

import org.jspecify.annotations.NullMarked;
