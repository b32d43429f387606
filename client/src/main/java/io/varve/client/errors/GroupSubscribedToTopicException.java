// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The committed offsets cannot be deleted, because members of the group are still subscribed to the topic. */
public final class GroupSubscribedToTopicException extends VarveException {
    private static final long serialVersionUID = 1L;

    public GroupSubscribedToTopicException(ErrorDetails details) {
        super(details);
    }
}
