// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/** A record that waits for its copy in the dead-letter topic. <i>Immutable.</i> */
public record DeadRecord(long offset, int deliveryCount, String reason) {}
