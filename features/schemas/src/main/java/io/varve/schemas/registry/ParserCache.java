// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.MapMaker;
import com.google.common.primitives.Ints;
import io.varve.proto.v1.SchemaType;
import io.varve.schemas.avro.AvroSchema;
import io.varve.schemas.core.SchemaParser;
import io.varve.schemas.core.Version;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.ParsedSchema;
import io.varve.schemas.format.SchemaLimits;
import io.varve.schemas.format.SchemaSource;
import io.varve.schemas.json.JsonSchema;
import io.varve.schemas.protobuf.ProtobufSchema;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;

/** Parses the three languages, and keeps the most recently used schemas. <i>Thread-safe.</i> */
final class ParserCache {
    /** The heap that a parsed schema takes for each character of its source. Protobuf can take more, and reports that. */
    private static final int BYTES_PER_CHAR = 40;

    private static final int ENTRY_BYTES = 1024;

    private record Key(SchemaType type, SchemaSource source) {
        long chars() {
            return source.text().length()
                    + source.dependencies().values().stream()
                            .mapToLong(String::length)
                            .sum();
        }

        int heapBytes(ParsedSchema schema) {
            long chars = chars();
            return Ints.saturatedCast(ENTRY_BYTES + Math.max(BYTES_PER_CHAR * chars, schema.heapBytes() + chars));
        }
    }

    private final LongConsumer reserve;
    private final Cache<Key, ParsedSchema> parsed;
    // Without these, each registration would parse every version of its subject. An entry lasts as long as its version.
    private final Map<Version, Integer> fingerprintHashes =
            new MapMaker().weakKeys().makeMap();

    /** @param reserve receives the heap of each schema that a request uses, and throws if the node lacks it */
    ParserCache(long limitBytes, LongConsumer reserve) {
        this.reserve = reserve;
        parsed = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumWeight(limitBytes)
                .<Key, ParsedSchema>weigher((key, schema) -> key.heapBytes(schema))
                .build();
    }

    /** Returns the parser of one request. It runs the check before each schema, which bounds a request that covers many versions. */
    SchemaParser parser(Runnable checkDeadline) {
        return new SchemaParser() {
            @Override
            public ParsedSchema parse(SchemaType type, SchemaSource source) {
                checkDeadline.run();
                return get(new Key(type, source));
            }

            @Override
            public int fingerprintHash(Version version, IntSupplier compute) {
                return fingerprintHashes.computeIfAbsent(version, absent -> compute.getAsInt());
            }
        };
    }

    private ParsedSchema get(Key key) {
        // R11: a cached schema needs the memory too, because comparing and normalizing parse its text again.
        reserve.accept(Math.min(SchemaLimits.HEAP_BYTES, BYTES_PER_CHAR * key.chars()));
        ParsedSchema schema = parsed.getIfPresent(key);
        if (schema == null) {
            schema = switch (key.type()) {
                case SCHEMA_TYPE_AVRO, SCHEMA_TYPE_UNSPECIFIED -> AvroSchema.parse(key.source());
                case SCHEMA_TYPE_PROTOBUF -> ProtobufSchema.parse(key.source());
                case SCHEMA_TYPE_JSON -> JsonSchema.parse(key.source());
                case UNRECOGNIZED -> throw new FormatException("its type must be AVRO, PROTOBUF or JSON");
            };
            parsed.put(key, schema);
        }
        reserve.accept(schema.heapBytes());
        return schema;
    }
}
