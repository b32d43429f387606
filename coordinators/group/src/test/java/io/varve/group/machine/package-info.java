// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.varve.group.machine;

import org.jspecify.annotations.NullMarked;
