// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import java.util.Optional;
import java.util.UUID;

/**
 * The outcome of checking that all nodes read the same store id (O1). It travels with a command that may be the first to enable tiering, so
 * that one entry stores both the id and the topic, and a failed check refuses only the tiered topics of a batch. <i>Immutable.</i>
 *
 * @param problem a sentence if the check failed, or else empty
 */
public record StoreCheck(Optional<UUID> storeId, String problem) {

    /** No check was made. */
    public static final StoreCheck NONE = new StoreCheck(Optional.empty(), "");

    private static final int MAX_PROBLEM_LENGTH = 1_000;

    public static StoreCheck passed(UUID storeId) {
        return new StoreCheck(Optional.of(storeId), "");
    }

    public static StoreCheck failed(String problem) {
        return new StoreCheck(Optional.empty(), problem.substring(0, Math.min(problem.length(), MAX_PROBLEM_LENGTH)));
    }
}
