// SPDX-License-Identifier: Apache-2.0
/** The handlers of requests that produce records, fetch them and look up offsets. */
@NullMarked
package io.varve.kafka.records;

import org.jspecify.annotations.NullMarked;
