// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

/**
 * Counts the entries that each client has recently created on this node's leaders. Clients are hashed to a fixed number of counters, so about one
 * client in 4,096 is mistaken for a given other one. <i>Thread-safe.</i>
 */
final class ProducerTurnover {
    private static final int COUNTER_BITS = 12;

    /** A client is a cause of the turnover only if it has at least this fraction of the largest count. */
    private static final int LARGEST_DIVISOR = 4;

    private final long halfLifeMillis;
    private long[] counts = new long[0];
    private long largest;
    private long halvedAtMillis;

    ProducerTurnover(long halfLifeMillis) {
        this.halfLifeMillis = halfLifeMillis;
    }

    synchronized void count(int client) {
        if (counts.length == 0) {
            counts = new long[1 << COUNTER_BITS];
        }
        largest = Math.max(largest, ++counts[counter(client)]);
    }

    /** Whether the client has recently created more than {@code entries}, and is among those that have created the most. */
    synchronized boolean isCause(int client, long entries, long nowMillis) {
        long halvings = Math.abs(nowMillis - halvedAtMillis) / halfLifeMillis;
        if (halvings > 0) {
            halvedAtMillis = nowMillis;
            int shift = (int) Math.min(halvings, Long.SIZE - 1);
            largest >>= shift;
            for (int i = 0; i < counts.length; i++) {
                counts[i] >>= shift;
            }
        }
        return largest > entries && counts[counter(client)] > Math.max(entries, largest / LARGEST_DIVISOR);
    }

    private static int counter(int client) {
        return (client * 0x9E37_79B9) >>> (Integer.SIZE - COUNTER_BITS);
    }
}
