// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.schema.SchemaRef;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.DecodedValue;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.EncodeValuesResponse;
import io.varve.proto.v1.EncodedValue;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.SchemaType;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.ParsedSchema;
import io.varve.schemas.format.SchemaLimits;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Converts the keys or values of one request between JSON and the wire format: a {@link SchemaRef}, and the payload. */
public final class Values {
    /** A result takes heap however short it is. */
    private static final int RESULT_BYTES = 100;

    private final Queries queries;
    private final BooleanSupplier isLate;
    private long responseBytes;
    // Consecutive values mostly share their schema, which may be too large for the parser's cache.
    private @Nullable SchemaRef lastNamed;
    private @Nullable Version lastVersion;
    private @Nullable ParsedSchema last;
    private String lastWarning = "";

    /** @param isLate whether the request has had its share of the thread, so that its list should end */
    public Values(Queries queries, BooleanSupplier isLate) {
        this.queries = queries;
        this.isLate = isLate;
    }

    /** @param onMiss returns the error for a value with an unknown id */
    public DecodeValuesResponse decode(DecodeValuesRequest request, Function<SchemaRef, BrokerException> onMiss) {
        return DecodeValuesResponse.newBuilder()
                .addAllValues(convert(request.getValuesList(), value -> decode(value, onMiss)))
                .build();
    }

    private DecodedValue decode(ByteString value, Function<SchemaRef, BrokerException> onMiss) {
        SchemaRef id = SchemaRef.read(value);
        DecodedValue.Builder result = DecodedValue.newBuilder();
        if (id == null) {
            return result.setError(invalid("the bytes do not begin with a zero byte and a schema id"))
                    .build();
        }
        boolean isSame = id.equals(lastNamed);
        Version version = isSame ? lastVersion : queries.find(id, "").orElse(null);
        if (version == null) {
            return result.setId(id.id()).setError(onMiss.apply(id).error()).build();
        }
        result.setId(version.id()).setType(version.schema().getType());
        try {
            if (last == null || !isSame) {
                last = queries.parse(version);
                lastNamed = id;
                lastVersion = version;
                // A JSON payload is read without its schema.
                String conflict =
                        version.schema().getType() == SchemaType.SCHEMA_TYPE_JSON ? null : queries.conflict(version);
                lastWarning = conflict == null
                        ? ""
                        : "schema " + id + " " + conflict + ", and was read with only one of them";
            }
            result.setWarning(lastWarning);
            String json = last.decode(value.substring(id.sizeBytes()), result::setWarning);
            // A string would be converted twice, for its size and for its content.
            return result.setJsonBytes(ByteString.copyFromUtf8(json)).build();
        } catch (FormatException e) {
            return result.setError(invalid("the bytes cannot be decoded with schema " + id + ": " + e.getMessage()))
                    .build();
        }
    }

    public EncodeValuesResponse encode(EncodeValuesRequest request) {
        Version version = queries.state().versions().require(request.getSubject(), request.getVersion(), false);
        ParsedSchema schema = queries.parse(version);
        String conflict = queries.conflict(version);
        if (conflict != null && version.schema().getType() != SchemaType.SCHEMA_TYPE_JSON) { // R14
            throw new FormatException(version.label() + " " + conflict
                    + ", so readers would disagree about its values; register a version that uses one of them");
        }
        ByteString header =
                ByteString.copyFrom(ByteBuffer.allocate(SchemaRef.ID_BYTES).putInt(1, version.id()));
        List<EncodedValue> values = convert(request.getValuesList(), json -> {
            EncodedValue.Builder result = EncodedValue.newBuilder();
            try {
                return result.setValue(header.concat(schema.encode(json, request.getMessageType())))
                        .build();
            } catch (FormatException e) {
                return result.setError(invalid("the JSON does not match " + version.label() + ": " + e.getMessage()))
                        .build();
            }
        });
        return EncodeValuesResponse.newBuilder()
                .addAllValues(values)
                .setId(version.id())
                .setVersion(version.number())
                .build();
    }

    private <I, R extends Message> List<R> convert(List<I> inputs, Function<I, R> conversion) {
        List<R> results = new ArrayList<>();
        for (I input : inputs) {
            R result = conversion.apply(input);
            responseBytes += RESULT_BYTES + result.getSerializedSize();
            if (!results.isEmpty() && (responseBytes > SchemaLimits.VALUE_BYTES || isLate.getAsBoolean())) {
                break;
            }
            results.add(result);
        }
        return results;
    }

    private static Error invalid(String message) {
        return Refusals.of(ErrorReason.ERROR_REASON_INVALID_RECORD, message, "");
    }
}
