// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.varve.group.core;

import org.jspecify.annotations.NullMarked;
