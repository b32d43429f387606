// SPDX-License-Identifier: Apache-2.0
/** A Testcontainers module that runs a Varve node in a container. */
@NullMarked
package io.varve.testcontainers;

import org.jspecify.annotations.NullMarked;
