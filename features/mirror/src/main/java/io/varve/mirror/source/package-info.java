// SPDX-License-Identifier: Apache-2.0
/**
 * The client of a source cluster, which speaks Kafka's protocol. It is the only package of this module that uses Kafka's classes.
 *
 * <p>It takes the messages and the TLS layer from kafka-clients, but frames, parses and authenticates by itself. Kafka's {@code NetworkClient} and
 * SASL authenticator allocate whatever a length in a response says, and a node must survive any response (X25).
 */
@NullMarked
package io.varve.mirror.source;

import org.jspecify.annotations.NullMarked;
