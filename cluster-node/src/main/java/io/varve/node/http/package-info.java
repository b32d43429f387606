// SPDX-License-Identifier: Apache-2.0
/**
 * The HTTP endpoint, which serves the health checks and Prometheus metrics and hosts the console's handler.
 */
@NullMarked
package io.varve.node.http;

import org.jspecify.annotations.NullMarked;
