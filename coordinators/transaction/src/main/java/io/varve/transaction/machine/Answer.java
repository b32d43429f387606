// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.proto.v1.Error;
import org.jspecify.annotations.Nullable;

/** The result of an operation, which is given once the operation's records are committed. A final refusal is a result too (T3). <i>Immutable.</i> */
public record Answer<A>(@Nullable A value, @Nullable Error refusal) {
    static <A> Answer<A> of(A value) {
        return new Answer<>(value, null);
    }

    static <A> Answer<A> refused(Error refusal) {
        return new Answer<>(null, refusal);
    }
}
