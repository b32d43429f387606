// SPDX-License-Identifier: Apache-2.0
/** A Kafka connection: request parsing, SASL authentication, dispatch to handlers, error codes and response encoding. */
@NullMarked
package io.varve.kafka.wire;

import org.jspecify.annotations.NullMarked;
