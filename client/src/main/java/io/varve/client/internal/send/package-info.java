/**
 * Implements the producer. It collects records into batches on the callers' threads, and drives the producer's state
 * machine with one sender thread, one stream per node and one callback thread. It may depend on any {@code internal}
 * package.
 */
@NullMarked
package io.varve.client.internal.send;

import org.jspecify.annotations.NullMarked;
