// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.proto.v1.TransactionState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Kafka's names for the states of a transactional id. */
final class StateNames {
    private static final Map<TransactionState, String> NAMES = Map.of(
            TransactionState.TRANSACTION_STATE_EMPTY, "Empty",
            TransactionState.TRANSACTION_STATE_ONGOING, "Ongoing",
            TransactionState.TRANSACTION_STATE_PREPARE_COMMIT, "PrepareCommit",
            TransactionState.TRANSACTION_STATE_PREPARE_ABORT, "PrepareAbort",
            TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT, "CompleteCommit",
            TransactionState.TRANSACTION_STATE_COMPLETE_ABORT, "CompleteAbort");

    /** Kafka's transient states, which no id has here. */
    private static final Set<String> UNUSED = Set.of("Dead", "PrepareEpochFence");

    private StateNames() {}

    static String of(TransactionState state) {
        return NAMES.getOrDefault(state, "Unknown");
    }

    static boolean isKnown(String name) {
        return NAMES.containsValue(name) || UNUSED.contains(name);
    }

    static List<TransactionState> states(Collection<String> names) {
        return NAMES.keySet().stream()
                .filter(state -> names.contains(of(state)))
                .toList();
    }
}
