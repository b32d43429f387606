// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.format;

/** The limits that bound the memory and the time of one request (R11). */
public final class SchemaLimits {
    public static final int SCHEMA_BYTES = 512 << 10;
    /** The nesting of a schema, and that of a value. */
    public static final int DEPTH = 64;
    /** The number of a schema's transitive references. */
    public static final int REFERENCES = 200;
    /** The size of a schema's transitive references together. */
    public static final int REFERENCES_BYTES = 4 << 20;
    /** The heap of a parsed schema with its references. The limits on Protobuf's tokens and on JSON Schema's values stay below it. */
    public static final int HEAP_BYTES = 24 << 20;

    public static final int REQUEST_BYTES = 2 << 20;
    public static final int COMPARISON_STEPS = 1_000_000;
    /** The incompatibilities that one comparison reports. */
    public static final int PROBLEMS = 20;
    /** The size of a decoded or encoded value. It is below the 4 MiB that gRPC clients accept in one message by default. */
    public static final int VALUE_BYTES = 3 << 20;

    private SchemaLimits() {}
}
