// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.varve.kafka.topics;

import org.jspecify.annotations.NullMarked;
