// SPDX-License-Identifier: Apache-2.0
/** The requests by which Kafka's share consumers work on a queue, and by which its tools manage the queue's offsets. */
@NullMarked
package io.varve.kafka.share;

import org.jspecify.annotations.NullMarked;
