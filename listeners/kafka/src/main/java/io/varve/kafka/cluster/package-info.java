// SPDX-License-Identifier: Apache-2.0
/** The handlers of requests for cluster metadata, coordinators, leader elections and reassignments. */
@NullMarked
package io.varve.kafka.cluster;

import org.jspecify.annotations.NullMarked;
