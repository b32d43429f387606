/**
 * The state machine of a consumer group member. It decides when to join, when to send heartbeats and what they contain,
 * and tracks the member's partitions. It is deterministic: events carry their time, actions are returned as values, and
 * it uses no threads, clocks, randomness or I/O. It depends only on the public package, the protobuf messages and the
 * JDK's collections.
 */
@NullMarked
package io.varve.client.internal.group;

import org.jspecify.annotations.NullMarked;
