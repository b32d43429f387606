// SPDX-License-Identifier: Apache-2.0
/**
 * Test support for applications that use Varve. {@link io.varve.testkit.VarveCluster} and
 * {@link io.varve.testkit.VarveServer} run real nodes. {@link io.varve.testkit.MockProducer} and
 * {@link io.varve.testkit.MockConsumer} are in-memory implementations for unit tests.
 */
@NullMarked
package io.varve.testkit;

import org.jspecify.annotations.NullMarked;
