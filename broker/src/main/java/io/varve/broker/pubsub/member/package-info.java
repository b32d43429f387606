// SPDX-License-Identifier: Apache-2.0
/** The pure core of a {@code Consume} stream: its membership in a group, its reads, its flow control and its commits. */
@NullMarked
package io.varve.broker.pubsub.member;

import org.jspecify.annotations.NullMarked;
