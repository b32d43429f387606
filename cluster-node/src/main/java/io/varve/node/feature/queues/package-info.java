// SPDX-License-Identifier: Apache-2.0
/** Connects queues to the node. */
@NullMarked
package io.varve.node.feature.queues;

import org.jspecify.annotations.NullMarked;
