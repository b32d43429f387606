// SPDX-License-Identifier: Apache-2.0
/** What the programs that {@code dev/tools/run} runs have in common, such as the ledger behind every audit. */
@NullMarked
package io.varve.tools;

import org.jspecify.annotations.NullMarked;
