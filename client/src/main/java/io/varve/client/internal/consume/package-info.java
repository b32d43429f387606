/**
 * Implements the consumer, with one Subscribe stream per node and credit-based flow control per partition. Event loops
 * only enqueue incoming messages; all other work, including decoding, runs on the thread that calls the consumer. It
 * may depend on any {@code internal} package.
 */
@NullMarked
package io.varve.client.internal.consume;

import org.jspecify.annotations.NullMarked;
