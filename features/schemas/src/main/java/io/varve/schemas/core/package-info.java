// SPDX-License-Identifier: Apache-2.0
/** The registry's state, its records, and the decision of every request. Everything here is pure. */
@NullMarked
package io.varve.schemas.core;

import org.jspecify.annotations.NullMarked;
