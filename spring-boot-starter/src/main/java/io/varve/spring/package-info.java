// SPDX-License-Identifier: Apache-2.0
/** The API of the Spring Boot starter: listener methods, their life cycle, and a serde for JSON. */
@NullMarked
package io.varve.spring;

import org.jspecify.annotations.NullMarked;
