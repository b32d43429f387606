// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.varve.coordinator;

import org.jspecify.annotations.NullMarked;
