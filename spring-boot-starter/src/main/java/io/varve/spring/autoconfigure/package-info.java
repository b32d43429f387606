// SPDX-License-Identifier: Apache-2.0
/** The starter's auto-configuration. Its properties are stable, but its classes are not an API. */
@NullMarked
package io.varve.spring.autoconfigure;

import org.jspecify.annotations.NullMarked;
