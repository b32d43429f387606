// SPDX-License-Identifier: Apache-2.0
/**
 * An in-memory file system with fault injection, for the tests of this and other modules. It depends only on the file
 * system interface.
 */
@NullMarked
package io.varve.storage.testkit;

import org.jspecify.annotations.NullMarked;
