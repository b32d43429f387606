// SPDX-License-Identifier: Apache-2.0
/** Requests for records and their offsets. */
@NullMarked
package io.varve.kafka.records;

import org.jspecify.annotations.NullMarked;
