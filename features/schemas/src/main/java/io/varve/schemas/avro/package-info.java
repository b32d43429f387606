// SPDX-License-Identifier: Apache-2.0
/** Avro schemas. Avro's library parses and prints them; its comparison, reader and writer are not used, because they have no bounds (R11). */
@NullMarked
package io.varve.schemas.avro;

import org.jspecify.annotations.NullMarked;
