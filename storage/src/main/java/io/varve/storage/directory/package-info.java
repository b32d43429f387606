// SPDX-License-Identifier: Apache-2.0
/**
 * The implementation of a storage directory: its lock, its identity, the files that all logs share, and the set of
 * logs. Other modules use it through {@code DataDirectory} and {@code StorageCheck}; {@code varve debug} also uses
 * {@code LogCopy} and {@code MergedLog}.
 */
@NullMarked
package io.varve.storage.directory;

import org.jspecify.annotations.NullMarked;
