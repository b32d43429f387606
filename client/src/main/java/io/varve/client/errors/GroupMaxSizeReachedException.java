// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The consumer group has reached its maximum number of members, {@code group.consumer.max.size}. */
public final class GroupMaxSizeReachedException extends VarveException {
    private static final long serialVersionUID = 1L;

    public GroupMaxSizeReachedException(ErrorDetails details) {
        super(details);
    }
}
