// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.tools.Ledger;
import java.util.Arrays;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Checks the committed records of the topic {@code output}, and throws at the first wrong one. A value begins with the
 * number of its input. The workloads {@code streams} and {@code flink} add how many inputs had that key so far. The
 * workload {@code bank} writes two records for each input, and adds the new balance of the account in the key.
 */
public final class Outputs {
    /** Input N has the key N modulo this number. */
    public static final int KEYS = 30;

    private final boolean counting;
    private final boolean bank;
    private final int perInput;
    private final Ledger ledger = new Ledger(0);
    private final long[] balances = Transfer.openingBalances();

    Outputs(String workload) {
        counting = workload.startsWith("streams") || workload.equals("flink");
        bank = workload.equals("bank");
        perInput = bank ? 2 : 1;
    }

    void add(ConsumerRecord<String, String> record) {
        require(record.value().matches("\\d+( -?\\d+)?"), record, "belongs to an aborted transaction");
        String[] words = record.value().split(" ");
        int input = Integer.parseInt(words[0]);
        int index = input * perInput;
        if (bank) {
            Transfer transfer = Transfer.of(input);
            int account = Integer.parseInt(record.key());
            boolean credit = account == transfer.to();
            index += credit ? 1 : 0;
            balances[account] += credit ? transfer.amount() : -transfer.amount();
        }
        ledger.seen(index);
        require(!ledger.has(index, Ledger.Fault.DUPLICATED), record, "is a duplicate");
        if (bank || counting) {
            long expected = bank ? balances[Integer.parseInt(record.key())] : input / KEYS + 1;
            require(Long.parseLong(words[1]) == expected, record, "should end with " + expected);
        }
    }

    int records() {
        return ledger.totals().seen();
    }

    /** Returns the lowest input whose output is missing or incomplete. */
    int firstMissing() {
        return ledger.firstMissing() / perInput;
    }

    /** Checks that exactly these inputs have their output, and returns the counts as text. */
    String requireComplete(int inputs) {
        ledger.acknowledgedBelow(inputs * perInput);
        ledger.requireNoFaults("outputs");
        String counts = "%d inputs, %d committed outputs, 0 duplicates, 0 missing".formatted(inputs, records());
        if (!bank) {
            return counts;
        }
        long total = Arrays.stream(balances).sum();
        long opening = Arrays.stream(Transfer.openingBalances()).sum();
        if (total != opening) {
            throw new IllegalStateException("the accounts hold %d instead of %d".formatted(total, opening));
        }
        return counts + ", an unchanged total of " + total;
    }

    private static void require(boolean condition, ConsumerRecord<String, String> record, String problem) {
        if (!condition) {
            throw new IllegalStateException("the record \"%s\" with key %s at offset %d of output-%d %s"
                    .formatted(record.value(), record.key(), record.offset(), record.partition(), problem));
        }
    }
}
