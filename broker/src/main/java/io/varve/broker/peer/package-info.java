// SPDX-License-Identifier: Apache-2.0
/**
 * Requests to other nodes: single calls, and the router that takes a call to a leader or a coordinator.
 */
@NullMarked
package io.varve.broker.peer;

import org.jspecify.annotations.NullMarked;
