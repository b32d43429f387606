// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.IOException;

/** An operation on files that has no result. */
public interface IoAction {

    void run() throws IOException;
}
