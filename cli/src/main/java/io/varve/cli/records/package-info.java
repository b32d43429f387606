// SPDX-License-Identifier: Apache-2.0
/**
 * {@code varve produce} and {@code varve consume}: input and output formats, start and end positions, and line splitting.
 * Keys and values are handled as bytes, and are decoded only for JSON.
 */
@NullMarked
package io.varve.cli.records;

import org.jspecify.annotations.NullMarked;
