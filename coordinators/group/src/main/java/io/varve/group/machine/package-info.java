// SPDX-License-Identifier: Apache-2.0
/**
 * Kafka's group state machine, and all that Varve sees of it: requests and answers are turned into each other here, and nowhere else. An internal API of
 * Kafka's, so a new version of it is looked at line by line.
 */
@NullMarked
package io.varve.group.machine;

import org.jspecify.annotations.NullMarked;
