/**
 * The producer's state machine. It decides when and where each batch is sent, assigns sequence numbers and determines
 * each batch's result. It is deterministic: events carry their time, effects go through
 * {@link io.varve.client.internal.producer.ProducerPort}, and it uses no threads, clocks, randomness or I/O. It depends
 * only on the public package and the JDK's collections.
 */
@NullMarked
package io.varve.client.internal.producer;

import org.jspecify.annotations.NullMarked;
