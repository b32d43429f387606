// SPDX-License-Identifier: Apache-2.0
/**
 * Connects a coordinator to its internal topic. This package creates the topic, routes each key to the leader of its
 * partition, reports leadership changes to the coordinator, and presents the partitions as coordinator logs.
 */
@NullMarked
package io.varve.broker.coordinator;

import org.jspecify.annotations.NullMarked;
