// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** Which records a reader may see (T16). */
public enum ReadIsolation {
    /** All records below the high watermark. */
    UNCOMMITTED,
    /** The records below the last stable offset. Each delivery lists its aborted ranges. */
    COMMITTED
}
