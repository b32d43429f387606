// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import java.util.UUID;

/** One partition as one queue reads it. <i>Immutable.</i> */
public record QueuePartition(String queue, UUID topicId, int partition) {}
