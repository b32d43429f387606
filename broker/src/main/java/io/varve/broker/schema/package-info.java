// SPDX-License-Identifier: Apache-2.0
/** What the listeners and the write path use of the schema registry, which a feature module implements. */
@NullMarked
package io.varve.broker.schema;

import org.jspecify.annotations.NullMarked;
