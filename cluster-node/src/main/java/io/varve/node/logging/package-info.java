// SPDX-License-Identifier: Apache-2.0
/**
 * The node's log output: its format, its non-blocking queue, and the suppression of repeated messages.
 */
@NullMarked
package io.varve.node.logging;

import org.jspecify.annotations.NullMarked;
