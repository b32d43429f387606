// SPDX-License-Identifier: Apache-2.0
/** Opening the files of one log after a stop, a crash or a failed write. It is internal to the storage module. */
@NullMarked
package io.varve.storage.segment.recovery;

import org.jspecify.annotations.NullMarked;
