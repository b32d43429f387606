// SPDX-License-Identifier: Apache-2.0
/** The listener with the protocol {@code http}: records, keys and queues over plain HTTP. It keeps no session. */
@NullMarked
package io.varve.http;

import org.jspecify.annotations.NullMarked;
