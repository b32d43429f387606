// SPDX-License-Identifier: Apache-2.0
/**
 * The workers of queues: the streams and threads around {@link io.varve.client.internal.worker.WorkerCore}.
 */
@NullMarked
package io.varve.client.internal.queue;

import org.jspecify.annotations.NullMarked;
