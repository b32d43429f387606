// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.nio.ByteBuffer;

/**
 * Whole, consecutive batches of another copy of a log (H5).
 *
 * @param compactedEndOffset the offset below which compaction may have changed that copy (H11)
 */
public record Donation(ByteBuffer batches, long compactedEndOffset) {}
