// SPDX-License-Identifier: Apache-2.0
/**
 * The exception with which the broker reports a failed request to a listener, and helpers for futures that fail with
 * it.
 */
@NullMarked
package io.varve.broker.error;

import org.jspecify.annotations.NullMarked;
