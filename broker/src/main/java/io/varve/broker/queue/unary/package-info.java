// SPDX-License-Identifier: Apache-2.0
/**
 * {@code Receive} and {@code Acknowledge}, which any node serves by asking the leaders, and the conversion of native
 * acknowledgements, which the {@code Work} stream shares with them.
 */
@NullMarked
package io.varve.broker.queue.unary;

import org.jspecify.annotations.NullMarked;
