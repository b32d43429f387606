// SPDX-License-Identifier: Apache-2.0
/** What the broker uses of the schema registry, which a feature module implements. */
@NullMarked
package io.varve.broker.schema;

import org.jspecify.annotations.NullMarked;
