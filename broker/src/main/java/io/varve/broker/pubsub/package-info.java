// SPDX-License-Identifier: Apache-2.0
/**
 * Does a client library's work on the node, for callers that have only generated stubs: it routes and retries the records of publishers, and
 * consumes as a member of a group. {@link io.varve.broker.pubsub.PubSub} is the entry point.
 */
@NullMarked
package io.varve.broker.pubsub;

import org.jspecify.annotations.NullMarked;
