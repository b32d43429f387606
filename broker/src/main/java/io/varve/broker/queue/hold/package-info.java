// SPDX-License-Identifier: Apache-2.0
/** Makes retention by time wait for the unfinished records of queues, and reports what that costs (Q30 to Q32). */
@NullMarked
package io.varve.broker.queue.hold;

import org.jspecify.annotations.NullMarked;
