// SPDX-License-Identifier: Apache-2.0
/**
 * The node's Prometheus metrics. One class per component defines the names, units and labels. Components do not depend on
 * this package: they expose listeners and values, which it reads.
 */
@NullMarked
package io.varve.node.metrics;

import org.jspecify.annotations.NullMarked;
