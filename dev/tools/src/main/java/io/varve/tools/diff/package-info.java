// SPDX-License-Identifier: Apache-2.0
/** The cases in which dev/kafka-diff compares Varve with Kafka. */
@NullUnmarked
package io.varve.tools.diff;

import org.jspecify.annotations.NullUnmarked;
