// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.AbstractStringAssert;

/** Assertions on the calls of a store. */
public final class StoreAssertions {
    private StoreAssertions() {}

    /** Waits for the call to fail with this kind, and returns an assertion on its message. */
    public static AbstractStringAssert<?> assertFails(StoreException.Kind kind, CompletableFuture<?> call) {
        StoreException failure =
                StoreException.of(assertThrows(ExecutionException.class, () -> call.get(2, TimeUnit.MINUTES)));
        assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(kind);
        return assertThat(failure.getMessage());
    }
}
