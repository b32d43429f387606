// SPDX-License-Identifier: Apache-2.0
/** The JSON form of records and the spellings of times, which the varve command and the HTTP listener share. */
@NullMarked
package io.varve.json;

import org.jspecify.annotations.NullMarked;
