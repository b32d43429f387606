// SPDX-License-Identifier: Apache-2.0
/** Takes the calls for the delivery state of queues to their coordinators, and serves them there. */
@NullMarked
package io.varve.broker.queue.state;

import org.jspecify.annotations.NullMarked;
