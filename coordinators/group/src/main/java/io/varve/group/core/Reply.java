// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import io.varve.proto.v1.Error;

/** Hears the answer to one operation, once. */
public interface Reply<A> {
    void answered(A answer);

    void failed(Error error);
}
