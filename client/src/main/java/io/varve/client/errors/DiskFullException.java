// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The node has too little free disk space to append records. Reads and deletions still work. */
public final class DiskFullException extends VarveException {
    private static final long serialVersionUID = 1L;

    public DiskFullException(ErrorDetails details) {
        super(details);
    }
}
