// SPDX-License-Identifier: Apache-2.0
/**
 * {@code varve bench}: generates load and reports throughput, latency and CPU time. It uses {@code io.varve.cli.local} to
 * find the node processes whose CPU time is measured.
 */
@NullMarked
package io.varve.cli.bench;

import org.jspecify.annotations.NullMarked;
