// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import java.io.IOException;

/** An operation on files that has no result. */
@FunctionalInterface
interface IoAction {
    void run() throws IOException;
}
