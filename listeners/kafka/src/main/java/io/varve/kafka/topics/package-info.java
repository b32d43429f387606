// SPDX-License-Identifier: Apache-2.0
/** The handlers of requests that create, change and delete topics, their configs and their records. */
@NullMarked
package io.varve.kafka.topics;

import org.jspecify.annotations.NullMarked;
