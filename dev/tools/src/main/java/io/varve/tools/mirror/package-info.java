// SPDX-License-Identifier: Apache-2.0
/** The clients of {@code dev/campaigns/mirror-run} and {@code dev/bench/mirror}. They use only Kafka's libraries. */
@NullMarked
package io.varve.tools.mirror;

import org.jspecify.annotations.NullMarked;
