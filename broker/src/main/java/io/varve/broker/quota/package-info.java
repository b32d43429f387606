// SPDX-License-Identifier: Apache-2.0
/**
 * Kafka's client quotas, for all protocols: which quota applies to a client, what the client has used of it on this node, and who is being
 * throttled. Operations and listeners reach them through {@link io.varve.broker.security.Caller}.
 */
@NullMarked
package io.varve.broker.quota;

import org.jspecify.annotations.NullMarked;
