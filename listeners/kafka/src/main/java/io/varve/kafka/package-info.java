// SPDX-License-Identifier: Apache-2.0
/** The listener for programs that speak Kafka's protocol, over the same partitions and groups as every other. */
@NullMarked
package io.varve.kafka;

import org.jspecify.annotations.NullMarked;
