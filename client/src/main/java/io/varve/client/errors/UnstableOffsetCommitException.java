// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** An open transaction has committed an offset for the partition, so the group's offset is not final yet. */
public final class UnstableOffsetCommitException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnstableOffsetCommitException(ErrorDetails details) {
        super(details);
    }
}
