// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** No topic has this id. The topic was deleted, and may have been recreated under the same name. */
public final class UnknownTopicIdException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnknownTopicIdException(ErrorDetails details) {
        super(details);
    }
}
