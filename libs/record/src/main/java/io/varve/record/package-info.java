// SPDX-License-Identifier: Apache-2.0
/**
 * Kafka's RecordBatch v2 format: encoding, decoding, validation, compression and the murmur2 key hash. This package
 * depends on no other module and does no network or file I/O.
 */
@NullMarked
package io.varve.record;

import org.jspecify.annotations.NullMarked;
