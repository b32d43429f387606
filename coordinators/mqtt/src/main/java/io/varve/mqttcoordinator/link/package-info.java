// SPDX-License-Identifier: Apache-2.0
/** What the MQTT cores of a node share: their view of the cluster, their limits, and their messages to other nodes. */
@NullMarked
package io.varve.mqttcoordinator.link;

import org.jspecify.annotations.NullMarked;
