// SPDX-License-Identifier: Apache-2.0
/** The entry point of the operations on links. The module {@code mirror} implements them. */
@NullMarked
package io.varve.broker.mirror;

import org.jspecify.annotations.NullMarked;
