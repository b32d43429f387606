// SPDX-License-Identifier: Apache-2.0
/**
 * The journal of a storage directory, which makes the writes of many logs durable with a single flush. {@code Journal} is the entry point.
 * A log submits its batches as a {@code FlushRequest} and is notified when they are durable.
 */
@NullMarked
package io.varve.storage.journal;

import org.jspecify.annotations.NullMarked;
