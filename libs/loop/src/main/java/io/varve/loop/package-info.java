// SPDX-License-Identifier: Apache-2.0
/** Where the parts of a node live: one event after the other, on real threads or in virtual time. */
@NullMarked
package io.varve.loop;

import org.jspecify.annotations.NullMarked;
