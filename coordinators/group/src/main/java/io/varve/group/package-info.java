// SPDX-License-Identifier: Apache-2.0
/** Consumer groups and their committed offsets, on the coordinator runtime. */
@NullMarked
package io.varve.group;

import org.jspecify.annotations.NullMarked;
