// SPDX-License-Identifier: Apache-2.0
/** The writers, the readers and the ledger of dev/campaigns/reader-run. */
@NullMarked
package io.varve.tools.readers;

import org.jspecify.annotations.NullMarked;
