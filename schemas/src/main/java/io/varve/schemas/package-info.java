// SPDX-License-Identifier: Apache-2.0
/** The schema registry of a node: its operations, and the errors that they report. */
@NullMarked
package io.varve.schemas;

import org.jspecify.annotations.NullMarked;
