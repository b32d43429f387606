// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.listener;

/**
 * How a listener admits clients. <i>Immutable.</i>
 *
 * @param name selects the addresses that metadata responses contain
 * @param requiresLogin whether anonymous clients are refused
 */
public record ListenerPolicy(String name, boolean tls, boolean requiresLogin) {}
