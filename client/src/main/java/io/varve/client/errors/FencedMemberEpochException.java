// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * The coordinator has fenced this member, and other members may be consuming its partitions. The next poll rejoins the
 * group.
 */
public final class FencedMemberEpochException extends VarveException {
    private static final long serialVersionUID = 1L;

    public FencedMemberEpochException(ErrorDetails details) {
        super(details);
    }
}
