// SPDX-License-Identifier: Apache-2.0
/** The file system interface that the log uses, and its implementation on real files. */
@NullMarked
package io.varve.storage.file;

import org.jspecify.annotations.NullMarked;
