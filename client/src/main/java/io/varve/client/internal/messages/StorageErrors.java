// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import java.util.Optional;

/** Lets the {@code varve} command show the storage errors that a consumer only logs and retries. This is not public API. */
public interface StorageErrors {
    /** Returns the newest message that was not returned yet. Only the thread that polls may call it. */
    Optional<String> takeStorageError();
}
