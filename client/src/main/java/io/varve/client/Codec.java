// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** The compression codec for a producer's batches. Consumers detect the codec automatically. */
public enum Codec {
    NONE,
    GZIP,
    SNAPPY,
    LZ4,
    ZSTD
}
