// SPDX-License-Identifier: Apache-2.0
/** The entry point of {@code remote.proto}: authorization and audit. The tiering feature does the work. */
@NullMarked
package io.varve.broker.backup;

import org.jspecify.annotations.NullMarked;
