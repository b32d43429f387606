// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.proto.v1.Error;
import java.util.function.Consumer;

/** Receives the result of one operation. Exactly one method is called, on the coordinator's loop, possibly before the submitting call returns. */
public interface Reply<A> {
    void answered(A answer);

    void failed(Error error);

    static <A> Reply<A> of(Consumer<A> onAnswer, Consumer<Error> onError) {
        return new Reply<>() {
            @Override
            public void answered(A answer) {
                onAnswer.accept(answer);
            }

            @Override
            public void failed(Error error) {
                onError.accept(error);
            }
        };
    }
}
