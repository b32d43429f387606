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
import java.math.MathContext;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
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
    /** A default is padded in memory, and a schema can claim any size. */
    private static final int PADDED_BYTES = 512;

    private static final long NANOS = 1_000_000_000;
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");
    private static final Pattern DURATION = Pattern.compile("P[\\d.YMWDTHS]+");
    /** The groups are the date, the time, its fraction, and the hours and minutes of the offset or a name for UTC. */
    private static final Pattern TIME = Pattern.compile(
            "(?:([-+]?\\d{4,9}-\\d\\d-\\d\\d)[T ])?(\\d\\d:\\d\\d(?::\\d\\d)?)(?:[.,](\\d{1,9})0{0,30})?"
                    + " ?(?:([-+]\\d\\d):?(\\d\\d)?|(Z|UTC|GMT))?",
            Pattern.CASE_INSENSITIVE);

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
            case BYTES, FIXED -> value.isTextual() || (value.isNumber() && Decimals.isDecimal(type));
            case ARRAY -> value.isArray();
            case RECORD, MAP -> value.isObject();
            case UNION -> true;
        };
    }

    /** Converts another spelling of a whole number or a time, such as 1.0 or a space before the hour, to the usual one. */
    static JsonNode respelled(Schema type, JsonNode value) {
        if (type.getType() != Schema.Type.INT && type.getType() != Schema.Type.LONG) {
            return value;
        }
        if (value.isFloatingPointNumber() && Math.abs(value.doubleValue()) <= 0x1p63) {
            BigDecimal number = value.decimalValue().stripTrailingZeros();
            return number.scale() <= 0 ? JsonNodeFactory.instance.numberNode(number.toBigInteger()) : value;
        }
        if (!value.isTextual()) {
            return value;
        }
        Matcher time = TIME.matcher(value.asText());
        if (!time.matches()) {
            return value;
        }
        String offset = time.group(4) == null
                ? (time.group(6) == null ? "" : "Z")
                : time.group(4) + ":" + Objects.requireNonNullElse(time.group(5), "00");
        return new TextNode((time.group(1) == null ? "" : time.group(1) + "T")
                + time.group(2)
                + (time.group(3) == null ? "" : "." + time.group(3))
                + offset);
    }

    /** Avro fills a short default of a fixed with zeros, which keeps its meaning only if it has no other bytes. */
    static JsonNode paddedDefault(Schema type, JsonNode value) {
        return type.getType() == Schema.Type.FIXED
                        && type.getFixedSize() <= PADDED_BYTES
                        && value.isTextual()
                        && value.asText().chars().allMatch(c -> c == 0)
                ? new TextNode("\0".repeat(type.getFixedSize()))
                : value;
    }

    /** Finds a branch by its full name, or by a short name that no other branch has; -1 if there is none. */
    static int branch(Schema union, String name) {
        List<String> names = union.getTypes().stream().map(Schema::getName).toList();
        return Objects.requireNonNullElse(
                union.getIndexNamed(name), names.indexOf(name) == names.lastIndexOf(name) ? names.indexOf(name) : -1);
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
        if (Decimals.isDecimal(type)) {
            return type.getLogicalType() instanceof LogicalTypes.Decimal decimal
                    ? "a decimal of at most " + decimal.getPrecision() + " digits, " + decimal.getScale()
                            + " of them after the point"
                    : "a number";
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

    /** Describes the valid defaults, which have the form of the underlying type. */
    static String expectedDefault(Schema type) {
        if (Decimals.isDecimal(type)) {
            return "the bytes of " + expected(type) + ", such as \"\\u0000\" for zero";
        }
        return logical(type).isEmpty() || type.getType() == Schema.Type.STRING
                ? expected(type)
                : "a " + logical(type) + " as " + Walk.name(type);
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
        BigDecimal number = Decimals.read(type, bytes);
        if (number != null) {
            return number.scale() <= 0
                    ? JsonNodeFactory.instance.numberNode(number.toBigInteger())
                    : new DecimalNode(number);
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return new TextNode(
                isUuid(type) ? new UUID(buffer.getLong(), buffer.getLong()).toString() : new String(bytes, ISO_8859_1));
    }

    /** @param isAvroForm whether the value is a default or a named branch, where Avro's own JSON ignores logical types */
    static byte[] toBytes(Schema type, JsonNode value, boolean isAvroForm) {
        if (Decimals.isDecimal(type)) {
            return Decimals.write(type, value, isAvroForm);
        }
        String text = value.asText();
        if (type.getType() == Schema.Type.STRING) {
            require(isAvroForm ? isUnicode(text) : isString(type, text));
            return text.getBytes(UTF_8);
        }
        if (isUuid(type) && UUID_TEXT.matcher(text).matches()) {
            return HexFormat.of().parseHex(text.replace("-", ""));
        }
        // A duration in ISO 8601 can happen to have the twelve characters of the binary form.
        require((isAvroForm || !isUuid(type))
                && !(logical(type).equals("duration") && DURATION.matcher(text).matches()));
        byte[] bytes = rawBytes(type, text);
        if (bytes == null) {
            throw new IllegalArgumentException();
        }
        return bytes;
    }

    /** Returns null if a character is not a byte, or the length is not that of a fixed. */
    static byte @Nullable [] rawBytes(Schema type, String text) {
        return (type.getType() != Schema.Type.FIXED || text.length() == type.getFixedSize())
                        && text.chars().allMatch(c -> c <= 0xFF)
                ? text.getBytes(ISO_8859_1)
                : null;
    }

    static boolean isString(Schema type, String text) {
        return isUuid(type) ? UUID_TEXT.matcher(text).matches() : isUnicode(text);
    }

    /** UTF-8 has no form for half of a surrogate pair, and Java would write a question mark. */
    static boolean isUnicode(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i)) && !Character.isSupplementaryCodePoint(text.codePointAt(i++))) {
                return false;
            }
        }
        return true;
    }

    /** Rounds to the nearest value. Except in a default, the result must not become zero or another whole number. */
    static double toDouble(Schema type, JsonNode value, boolean isDefault) {
        String text = value.asText();
        double number = type.getType() == Schema.Type.FLOAT ? Float.parseFloat(text) : Double.parseDouble(text);
        require(Double.isFinite(number) || NOT_FINITE.contains(text));
        if (!isDefault && (number == 0 || value.isIntegralNumber())) {
            // JavaScript prints a large double as its shortest digits, followed by zeros.
            BigDecimal given = value.decimalValue().stripTrailingZeros();
            require(new BigDecimal(number)
                            .round(new MathContext(given.precision()))
                            .compareTo(given)
                    == 0);
        }
        return number;
    }

    static void require(boolean fits) {
        if (!fits) {
            throw new IllegalArgumentException();
        }
    }

    private static boolean isUuid(Schema type) {
        return logical(type).equals("uuid");
    }

    static String logical(Schema type) {
        return type.getLogicalType() == null ? "" : type.getLogicalType().getName();
    }

    static long perSecond(String logical) {
        return logical.endsWith("millis") ? 1000 : logical.endsWith("micros") ? 1_000_000 : NANOS;
    }
}
