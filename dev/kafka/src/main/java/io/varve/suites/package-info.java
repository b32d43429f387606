// SPDX-License-Identifier: Apache-2.0
/**
 * Runs Apache Kafka's integration tests on a cluster in another process, for {@code dev/kafka/tests}. {@link io.varve.suites.Runner} runs the tests,
 * and replaces their embedded brokers with stand-ins. A {@link io.varve.suites.Host} runs a new cluster of Varve or of Kafka for each test.
 */
@NullMarked
package io.varve.suites;

import org.jspecify.annotations.NullMarked;
