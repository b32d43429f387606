// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

/**
 * The point in a transaction coordinator's history at which it admitted a write or decided an outcome (T2). A partition compares positions to
 * recognize a delayed marker. <i>Immutable.</i>
 *
 * @param epoch the leader epoch of the coordinator's partition
 * @param offset an offset in that partition
 */
public record CoordinatorPosition(int epoch, long offset) {
    public boolean isBefore(CoordinatorPosition other) {
        return epoch != other.epoch ? epoch < other.epoch : offset < other.offset;
    }
}
