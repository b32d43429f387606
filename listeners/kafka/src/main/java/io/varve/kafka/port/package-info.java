// SPDX-License-Identifier: Apache-2.0
/** What the listener wants of its node. */
@NullMarked
package io.varve.kafka.port;

import org.jspecify.annotations.NullMarked;
