// SPDX-License-Identifier: Apache-2.0
/**
 * Implements the producer. It collects records into batches on the callers' threads, and drives the producer's state
 * machine on an event loop, with one stream per node and one callback thread. It may depend on any {@code internal}
 * package.
 */
@NullMarked
package io.varve.client.internal.send;

import org.jspecify.annotations.NullMarked;
