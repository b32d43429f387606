// SPDX-License-Identifier: Apache-2.0
/** The listener for the Kafka protocol. It serves the same partitions and consumer groups as the gRPC listener. */
@NullMarked
package io.varve.kafka;

import org.jspecify.annotations.NullMarked;
