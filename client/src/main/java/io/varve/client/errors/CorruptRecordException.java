// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * A record batch is malformed, or its checksum does not match. If a consumer meets malformed records under a valid
 * checksum, the metadata has the {@code topic}, the {@code partition}, and the {@code batchEndOffset} to seek to.
 */
public final class CorruptRecordException extends VarveException {
    private static final long serialVersionUID = 1L;

    public CorruptRecordException(ErrorDetails details) {
        super(details);
    }
}
