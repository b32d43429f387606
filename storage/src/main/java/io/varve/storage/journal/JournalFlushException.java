// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.LogException;
import java.io.IOException;

/** A flush failed, whatever the reason: a full disk is no excuse then (P36). */
final class JournalFlushException extends IOException {
    private static final long serialVersionUID = 1L;

    final LogException failure;

    JournalFlushException(LogException failure) {
        super(failure);
        this.failure = failure;
    }
}
