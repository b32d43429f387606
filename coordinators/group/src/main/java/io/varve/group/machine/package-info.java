// SPDX-License-Identifier: Apache-2.0
/**
 * The adapter for Kafka's group state machine. Only this package converts between Varve's messages and the state machine's. The state machine is an
 * internal API of Kafka, so review this package line by line when you upgrade it.
 */
@NullMarked
package io.varve.group.machine;

import org.jspecify.annotations.NullMarked;
