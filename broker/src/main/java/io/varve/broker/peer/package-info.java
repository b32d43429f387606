// SPDX-License-Identifier: Apache-2.0
/**
 * Requests to other nodes: single calls, forwarding to a leader, and requests whose items are split among several
 * nodes.
 */
@NullMarked
package io.varve.broker.peer;

import org.jspecify.annotations.NullMarked;
