// SPDX-License-Identifier: Apache-2.0
/** The client of the schema registry, and its serdes. Only the classes whose names begin with Avro may use that optional library. */
@NullMarked
package io.varve.client.internal.schema;

import org.jspecify.annotations.NullMarked;
