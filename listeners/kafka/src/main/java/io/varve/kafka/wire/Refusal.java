// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.proto.v1.Error;

/** What the node did not do, and why. */
public final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Error error;

    public Refusal(Error error) {
        super(error.getMessage(), null, false, false);
        this.error = error;
    }

    public Error error() {
        return error;
    }
}
