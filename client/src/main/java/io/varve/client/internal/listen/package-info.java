/**
 * Implements subscriptions. One thread polls and commits, and a pool of threads calls the listener. It may depend on
 * any {@code internal} package.
 */
@NullMarked
package io.varve.client.internal.listen;

import org.jspecify.annotations.NullMarked;
