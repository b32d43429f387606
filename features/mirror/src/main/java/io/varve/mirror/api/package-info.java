// SPDX-License-Identifier: Apache-2.0
/** What a link can ask its source cluster, as an interface and plain values. Pure cores may use this package: it has no I/O and no Kafka classes. */
@NullMarked
package io.varve.mirror.api;

import org.jspecify.annotations.NullMarked;
