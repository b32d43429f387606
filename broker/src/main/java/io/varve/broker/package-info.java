// SPDX-License-Identifier: Apache-2.0
/**
 * Everything that a node does for its clients, implemented once for all protocols: authentication, authorization,
 * quotas, appends, reads, administration, consumer groups and diagnostics. A listener decodes a request, calls the
 * {@link io.varve.broker.Broker}, and encodes the result.
 */
@NullMarked
package io.varve.broker;

import org.jspecify.annotations.NullMarked;
