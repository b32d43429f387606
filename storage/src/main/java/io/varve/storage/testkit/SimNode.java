// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.testkit;

/** A file or a directory of a simulated file system. */
sealed interface SimNode permits SimFile, SimFolder {}
