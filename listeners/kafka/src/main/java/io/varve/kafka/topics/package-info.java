// SPDX-License-Identifier: Apache-2.0
/** Requests that make, change and delete topics, and what of them is asked for beside their records. */
@NullMarked
package io.varve.kafka.topics;

import org.jspecify.annotations.NullMarked;
