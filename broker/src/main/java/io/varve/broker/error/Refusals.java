// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.error;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.Map;

/** Creates the errors of requests that changed nothing. */
public final class Refusals {
    private Refusals() {}

    public static Error of(ErrorReason reason, String message, String hint) {
        return of(reason, message, hint, Map.of());
    }

    public static Error of(ErrorReason reason, String message, String hint, Map<String, String> metadata) {
        return ErrorReasons.error(reason, message, hint, Outcome.OUTCOME_NOT_APPLIED, metadata);
    }
}
