// SPDX-License-Identifier: Apache-2.0
/** The pure core that connects the sockets of one node to the shards of their sessions. */
@NullMarked
package io.varve.mqttcoordinator.relay;

import org.jspecify.annotations.NullMarked;
