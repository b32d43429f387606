// SPDX-License-Identifier: Apache-2.0
/** Tests of the Prometheus metrics. */
@NullMarked
package io.varve.node.metrics;

import org.jspecify.annotations.NullMarked;
