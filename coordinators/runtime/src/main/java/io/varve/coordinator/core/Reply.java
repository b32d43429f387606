// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.proto.v1.Error;

/** Receives the result of one operation. Exactly one method is called, on the coordinator's loop, possibly before the submitting call returns. */
public interface Reply<A> {
    void answered(A answer);

    void failed(Error error);
}
