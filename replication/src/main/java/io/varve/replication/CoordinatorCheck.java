// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.record.CoordinatorPosition;
import java.util.function.Consumer;

/** Asks the transaction coordinator whether one transactional batch may be appended (T10). <i>Thread-safe.</i> */
@FunctionalInterface
public interface CoordinatorCheck {
    /** The coordinator's answer. */
    sealed interface Verdict {}

    /** The partition is part of the producer's open transaction at this position (T11). */
    record Admitted(CoordinatorPosition position) implements Verdict {}

    /** The batch must not be appended. The reason says whether a retry may succeed. */
    record Refused(RejectReason reason, String message) implements Verdict {}

    /** Does not block, and may be called more than once. The callback runs once per call, on any thread, possibly within the call. */
    void ask(Consumer<Verdict> callback);
}
