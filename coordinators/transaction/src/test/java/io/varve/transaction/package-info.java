// SPDX-License-Identifier: Apache-2.0
/** Tests of the transaction coordinator, on a log and a cluster that the test controls. */
@NullMarked
package io.varve.transaction;

import org.jspecify.annotations.NullMarked;
