// SPDX-License-Identifier: Apache-2.0
/** Connects a coordinator to its internal topic: creation, routing by key, leadership, and partitions as logs. */
@NullMarked
package io.varve.broker.coordinator;

import org.jspecify.annotations.NullMarked;
