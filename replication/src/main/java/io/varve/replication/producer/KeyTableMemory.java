// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;

/** The heap of the key tables of all leaders on a node (T33). A table works at any size, so a refusal here is no fault. <i>Thread-safe.</i> */
public final class KeyTableMemory {
    /** Tables grow beyond their first size only while all of them take less than this fraction of the pool. */
    private static final int POOL_DIVISOR = 16;

    private final StateMemory pool;
    private final StateMemory.Account account;

    public KeyTableMemory(StateMemory pool) {
        this.pool = pool;
        this.account = pool.open(StateShare.PARTITIONS, "key conditions");
    }

    /** Charges the bytes if there is room for them. */
    public boolean tryCharge(long bytes, boolean isFirst) {
        boolean fits = bytes <= pool.freeBytes(StateShare.PARTITIONS)
                && (isFirst || account.heldBytes() + bytes <= pool.limitBytes() / POOL_DIVISOR);
        account.add(fits ? bytes : 0);
        return fits;
    }

    public void release(long bytes) {
        account.add(-bytes);
    }
}
