// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The topic or partition does not exist. */
public final class UnknownTopicOrPartitionException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnknownTopicOrPartitionException(ErrorDetails details) {
        super(details);
    }
}
