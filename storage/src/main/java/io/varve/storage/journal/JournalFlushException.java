// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.LogException;
import java.io.IOException;

/** A flush of the journal failed. This is fatal whatever the cause, even if it is a full disk (P36). */
final class JournalFlushException extends IOException {
    private static final long serialVersionUID = 1L;

    final LogException failure;

    JournalFlushException(LogException failure) {
        super(failure);
        this.failure = failure;
    }
}
