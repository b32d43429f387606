// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

/** Where the data plane reports its latencies and refusals. */
public record DataMetrics(DataTimes times, RefusedBatches refusals) {}
