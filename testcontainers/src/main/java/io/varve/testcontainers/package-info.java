// SPDX-License-Identifier: Apache-2.0
/** A node in a container, for tests that use Testcontainers. */
@NullMarked
package io.varve.testcontainers;

import org.jspecify.annotations.NullMarked;
