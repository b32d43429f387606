// SPDX-License-Identifier: Apache-2.0
/** Requests for nodes, topics and coordinators. */
@NullMarked
package io.varve.kafka.cluster;

import org.jspecify.annotations.NullMarked;
