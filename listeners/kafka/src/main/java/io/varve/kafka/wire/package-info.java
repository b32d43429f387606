// SPDX-License-Identifier: Apache-2.0
/** Requests as they come and answers as they go. */
@NullMarked
package io.varve.kafka.wire;

import org.jspecify.annotations.NullMarked;
