// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.avro;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * The JSON that stands for Avro's values, in both directions. Bytes have one character each, as in Avro's own JSON. Decimals are numbers, and
 * dates and times follow ISO 8601. A conversion from JSON throws an unchecked exception if the value does not fit.
 */
final class JsonForms {
    /** Longer numbers take quadratic time to print. */
    private static final int DECIMAL_BYTES = 400;

    private static final long NANOS = 1_000_000_000;
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");
    private static final Pattern DECIMAL = Pattern.compile("-?\\d{1,400}(\\.\\d{1,400})?");
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private JsonForms() {}

    /** Returns whether the value has the type, without looking into objects, arrays and the text of logical types. */
    static boolean mayBe(Schema type, JsonNode value) {
        return switch (type.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT, LONG -> value.isTextual() ? type.getLogicalType() != null : type.isValidDefault(value);
            case FLOAT, DOUBLE -> value.isNumber() || NOT_FINITE.contains(value.asText());
            case STRING -> value.isTextual();
            case ENUM -> value.isTextual() && type.hasEnumSymbol(value.asText());
            case BYTES, FIXED -> value.isTextual() || (value.isNumber() && decimal(type) != null);
            case ARRAY -> value.isArray();
            case RECORD, MAP -> value.isObject();
            case UNION -> true;
        };
    }

    /** Returns whether a plain object could be mistaken for another branch, or for the object that names another branch. */
    static boolean namesObjects(Schema union) {
        return union.getTypes().size() > (union.isNullable() ? 3 : 2)
                || union.getTypes().stream()
                                .filter(type ->
                                        type.getType() == Schema.Type.RECORD || type.getType() == Schema.Type.MAP)
                                .count()
                        > 1;
    }

    /** Describes the valid values for a message. */
    static String expected(Schema type) {
        LogicalTypes.Decimal decimal = decimal(type);
        if (decimal != null) {
            return "a decimal of at most " + decimal.getPrecision() + " digits, " + decimal.getScale()
                    + " of them after the point";
        }
        return switch (type.getType()) {
            case INT, LONG ->
                logical(type).isEmpty() ? type.getName() : "a " + logical(type) + " such as " + ofLong(type, 0);
            case ENUM ->
                "one of "
                        + type.getEnumSymbols().stream()
                                .limit(20)
                                .map(symbol -> Walk.shortened("" + symbol))
                                .collect(Collectors.joining(", "))
                        + (type.getEnumSymbols().size() > 20 ? ", ..." : "");
            case BYTES, FIXED ->
                isUuid(type) ? "a UUID" : Walk.name(type) + ", as one character up to U+00FF for each byte";
            default -> isUuid(type) ? "a UUID" : Walk.name(type);
        };
    }

    static JsonNode ofLong(Schema type, long value) {
        String logical = logical(type);
        long perSecond = perSecond(logical);
        if (logical.equals("date")) {
            return new TextNode(LocalDate.ofEpochDay(value).toString());
        }
        if (logical.startsWith("time-") && value >= 0 && value < 86_400 * perSecond) {
            return new TextNode(
                    LocalTime.ofNanoOfDay(value * (NANOS / perSecond)).format(DateTimeFormatter.ISO_LOCAL_TIME));
        }
        if (logical.contains("timestamp-")) {
            String text = Instant.ofEpochSecond(value / perSecond, value % perSecond * (NANOS / perSecond))
                    .toString();
            return new TextNode(logical.startsWith("local-") ? text.replace("Z", "") : text);
        }
        return new LongNode(value);
    }

    static long toLong(Schema type, JsonNode value) {
        if (value.isNumber()) {
            return value.longValue();
        }
        String logical = logical(type);
        String text = value.asText();
        if (logical.equals("date")) {
            return Math.toIntExact(LocalDate.parse(text).toEpochDay());
        }
        OffsetDateTime time = logical.startsWith("timestamp-")
                ? OffsetDateTime.parse(text)
                : (logical.startsWith("time-")
                                ? LocalDate.EPOCH.atTime(LocalTime.parse(text))
                                : LocalDateTime.parse(text))
                        .atOffset(ZoneOffset.UTC);
        return BigDecimal.valueOf(time.toEpochSecond())
                .add(BigDecimal.valueOf(time.getNano(), 9))
                .multiply(BigDecimal.valueOf(perSecond(logical)))
                .longValueExact();
    }

    static JsonNode ofBytes(Schema type, byte[] bytes) {
        LogicalTypes.Decimal decimal = decimal(type);
        if (decimal != null && bytes.length > 0 && bytes.length <= DECIMAL_BYTES) {
            var digits = new BigInteger(bytes);
            return decimal.getScale() == 0
                    ? JsonNodeFactory.instance.numberNode(digits)
                    : new DecimalNode(new BigDecimal(digits, decimal.getScale()));
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return new TextNode(
                isUuid(type) ? new UUID(buffer.getLong(), buffer.getLong()).toString() : new String(bytes, ISO_8859_1));
    }

    /** @param isDefault whether the value is a field's default, which ignores logical types */
    static byte[] toBytes(Schema type, JsonNode value, boolean isDefault) {
        String text = value.asText();
        boolean isFixed = type.getType() == Schema.Type.FIXED;
        LogicalTypes.Decimal decimal = decimal(type);
        if (decimal != null && !isDefault) {
            require(value.isNumber() || DECIMAL.matcher(text).matches());
            BigDecimal number = new BigDecimal(text).setScale(decimal.getScale());
            require(number.precision() <= decimal.getPrecision());
            byte[] digits = number.unscaledValue().toByteArray();
            byte[] padded = new byte[isFixed ? type.getFixedSize() : digits.length];
            require(digits.length <= padded.length);
            Arrays.fill(padded, (byte) (digits[0] >> 7));
            System.arraycopy(digits, 0, padded, padded.length - digits.length, digits.length);
            return padded;
        }
        if (isUuid(type) && !isDefault) {
            require(UUID_TEXT.matcher(text).matches());
            return isFixed ? HexFormat.of().parseHex(text.replace("-", "")) : text.getBytes(UTF_8);
        }
        if (type.getType() == Schema.Type.STRING) {
            return text.getBytes(UTF_8);
        }
        require((!isFixed || text.length() == type.getFixedSize())
                && text.chars().allMatch(c -> c <= 0xFF));
        return text.getBytes(ISO_8859_1);
    }

    static double toDouble(Schema type, JsonNode value) {
        String text = value.asText();
        double number = type.getType() == Schema.Type.FLOAT ? Float.parseFloat(text) : Double.parseDouble(text);
        require(Double.isFinite(number) || NOT_FINITE.contains(text));
        return number;
    }

    private static void require(boolean fits) {
        if (!fits) {
            throw new IllegalArgumentException();
        }
    }

    private static LogicalTypes.@Nullable Decimal decimal(Schema type) {
        return type.getLogicalType() instanceof LogicalTypes.Decimal decimal
                        && decimal.getScale() <= DECIMAL_BYTES
                        && (type.getType() == Schema.Type.BYTES || type.getFixedSize() <= DECIMAL_BYTES)
                ? decimal
                : null;
    }

    private static boolean isUuid(Schema type) {
        return logical(type).equals("uuid");
    }

    private static String logical(Schema type) {
        return type.getLogicalType() == null ? "" : type.getLogicalType().getName();
    }

    private static long perSecond(String logical) {
        return logical.endsWith("millis") ? 1000 : logical.endsWith("micros") ? 1_000_000 : NANOS;
    }
}
