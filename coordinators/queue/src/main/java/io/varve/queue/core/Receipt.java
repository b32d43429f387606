// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/** Identifies one acquisition of records within a queue's partition. <i>Immutable.</i> */
public record Receipt(long stateEpoch, long acquisition) {}
