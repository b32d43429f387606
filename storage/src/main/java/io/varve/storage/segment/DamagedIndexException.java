// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

/** An index file is corrupt. The caller rebuilds it from the segment. */
final class DamagedIndexException extends Exception {
    private static final long serialVersionUID = 1L;

    DamagedIndexException(String message) {
        super(message);
    }
}
