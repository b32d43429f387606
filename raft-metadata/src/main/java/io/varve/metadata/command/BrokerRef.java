// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

/** One registration of one node. <i>Immutable.</i> */
public record BrokerRef(int nodeId, long brokerEpoch) {}
