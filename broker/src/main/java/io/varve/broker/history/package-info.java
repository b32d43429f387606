// SPDX-License-Identifier: Apache-2.0
/** The last 15 minutes of traffic and consumer lag: each node records its own, and any node combines them for a client. */
@NullMarked
package io.varve.broker.history;

import org.jspecify.annotations.NullMarked;
