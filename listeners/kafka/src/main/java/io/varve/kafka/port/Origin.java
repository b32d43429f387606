// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.port;

/**
 * Where somebody comes in, and from which address. *Immutable.*
 *
 * @param host in numbers
 */
public record Origin(String listener, String host) {}
