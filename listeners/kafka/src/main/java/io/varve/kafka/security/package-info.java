// SPDX-License-Identifier: Apache-2.0
/** Users and rules, as Kafka's tools ask for them. */
@NullMarked
package io.varve.kafka.security;

import org.jspecify.annotations.NullMarked;
