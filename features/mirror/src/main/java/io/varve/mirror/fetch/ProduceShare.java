// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch;

import io.varve.broker.data.MemoryBudget;
import io.varve.broker.security.Caller;

/** A link's account in the memory for batches that are not committed yet (X25). <i>Thread-safe.</i> */
public interface ProduceShare {
    /** Returns whether another append may begin, whatever its size. */
    boolean hasRoom();

    void charge(long bytes);

    void release(long bytes);

    /** What is charged stays charged until it is released. */
    void close();

    /** Opens an account that takes half of the budget, or an eighth when it is scarce, so that a first copy leaves room for producers. */
    static ProduceShare in(MemoryBudget budget, Runnable onRoom) {
        MemoryBudget.Account account = budget.open(Caller::cluster, onRoom);
        return new ProduceShare() {
            @Override
            public boolean hasRoom() {
                return account.admit(budget.limitBytes() / 2, budget.limitBytes() / 8) > 0;
            }

            @Override
            public void charge(long bytes) {
                account.charge(bytes);
            }

            @Override
            public void release(long bytes) {
                account.release(bytes);
            }

            @Override
            public void close() {
                account.close();
            }
        };
    }
}
