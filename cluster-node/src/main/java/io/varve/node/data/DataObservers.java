// SPDX-License-Identifier: Apache-2.0
package io.varve.node.data;

/**
 * What the data plane reports to. <i>Thread-safe.</i>
 *
 * @param times is told how long appends and reads took
 * @param refusals is told of every refused batch
 */
public record DataObservers(DataTimes times, RefusedBatches refusals) {}
