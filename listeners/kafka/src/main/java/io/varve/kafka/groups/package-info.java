// SPDX-License-Identifier: Apache-2.0
/** The handlers of requests for consumer group membership, committed offsets and group administration. */
@NullMarked
package io.varve.kafka.groups;

import org.jspecify.annotations.NullMarked;
