// SPDX-License-Identifier: Apache-2.0
/**
 * Admin operations that accept and return protobuf messages. The public API wraps them in its own value types. The
 * {@code varve} command uses them directly, because it prints the responses.
 */
@NullMarked
package io.varve.client.internal.messages;

import org.jspecify.annotations.NullMarked;
