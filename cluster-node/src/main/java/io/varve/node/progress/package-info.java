// SPDX-License-Identifier: Apache-2.0
/** Observes whether a node's parts make progress, and runs the monitor that compares it with other nodes. */
@NullMarked
package io.varve.node.progress;

import org.jspecify.annotations.NullMarked;
