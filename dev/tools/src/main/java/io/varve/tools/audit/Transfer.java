// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import java.util.Arrays;
import java.util.SplittableRandom;

/** The transfer between two different accounts that an input of the workload {@code bank} stands for. */
record Transfer(int from, int to, int amount) {
    static final int ACCOUNTS = 12;

    private static final long OPENING_BALANCE = 1_000_000;

    static Transfer of(int input) {
        SplittableRandom random = new SplittableRandom(input);
        int from = random.nextInt(ACCOUNTS);
        return new Transfer(from, (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS, random.nextInt(1, 100));
    }

    static long[] openingBalances() {
        long[] balances = new long[ACCOUNTS];
        Arrays.fill(balances, OPENING_BALANCE);
        return balances;
    }

    void applyTo(long[] balances) {
        balances[from] -= amount;
        balances[to] += amount;
    }
}
