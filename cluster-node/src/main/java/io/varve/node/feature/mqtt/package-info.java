// SPDX-License-Identifier: Apache-2.0
/** Connects the MQTT cores to the node. */
@NullMarked
package io.varve.node.feature.mqtt;

import org.jspecify.annotations.NullMarked;
