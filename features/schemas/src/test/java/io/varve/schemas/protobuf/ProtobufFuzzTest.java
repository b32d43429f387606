// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import static io.varve.schemas.protobuf.Protos.LEGACY;
import static io.varve.schemas.protobuf.Protos.ORDER;
import static io.varve.schemas.protobuf.Protos.ORDER_JSON;
import static io.varve.schemas.protobuf.Protos.PROTO3;
import static io.varve.schemas.protobuf.Protos.first;
import static io.varve.schemas.protobuf.Protos.indexed;
import static io.varve.schemas.protobuf.Protos.parse;
import static io.varve.schemas.protobuf.Protos.serialized;
import static io.varve.schemas.protobuf.Protos.stored;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import io.varve.schemas.format.ParsedSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProtobufFuzzTest {
    private static final int SEEDS = Integer.getInteger("schemas.fuzz.seeds", 100);
    private static final List<String> TYPES = List.of(
            "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool float double string bytes E N"
                    .split(" "));

    private interface Trial {
        /** Returns whether the input got as far as the assertions. */
        boolean run(Random random) throws IOException;
    }

    private static void fuzz(Trial trial) {
        int reached = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            try {
                reached += trial.run(new Random(seed * 0x9E3779B97F4A7C15L)) ? 1 : 0;
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e, e);
            }
        }
        assertThat(reached).isGreaterThan(SEEDS / 50);
    }

    @Test
    void aDamagedSchemaIsRefusedOrPrintsToAFixedPoint() {
        List<String> texts = List.of(ORDER, LEGACY);
        List<byte[]> descriptors = texts.stream()
                .map(text -> Base64.getDecoder().decode(serialized(parse(text))))
                .toList();
        fuzz(random -> {
            String text = random.nextBoolean()
                    ? damage(pick(texts, random), random)
                    : Base64.getEncoder().encodeToString(damage(pick(descriptors, random), random));
            unlessRefused(() -> stored(text).print(true) + serialized(stored(text)));
            ParsedSchema schema = unlessRefused(() -> parse(text));
            if (schema == null) {
                return false;
            }
            boolean normalize = random.nextBoolean();
            ParsedSchema again = stored(schema.print(normalize));
            assertThat(again.print(normalize)).isEqualTo(schema.print(normalize));
            assertThat(parse(serialized(again)).problemsReading(schema, "a", "b"))
                    .isEmpty();
            return true;
        });
    }

    @Test
    void aDamagedValueIsRefusedOrConverted() {
        ProtobufSchema order = parse(ORDER);
        byte[] record = order.encode(ORDER_JSON, "").toByteArray();
        fuzz(random -> {
            ByteString encoded = unlessRefused(() -> order.encode(damage(ORDER_JSON, random), ""));
            if (encoded != null) {
                assertThat(DynamicMessage.parseFrom(first(order), encoded.substring(1))
                                .getUnknownFields()
                                .asMap())
                        .isEmpty();
            }
            String json = unlessRefused(() -> order.decode(ByteString.copyFrom(damage(record, random))));
            if (json != null) {
                assertThat(JsonText.read(json).isObject()).isTrue();
            }
            return json != null;
        });
    }

    @Test
    void randomMessagesAreConvertedAsTheLibraryDoes() {
        fuzz(random -> {
            ProtobufSchema schema = schema(fields(random), random.nextBoolean(), random);
            // Two concatenated messages are merged.
            ByteString bytes = message(first(schema), random)
                    .toByteString()
                    .concat(message(first(schema), random).toByteString());
            Message merged = DynamicMessage.parseFrom(first(schema), bytes);
            String json = schema.decode(indexed(bytes));
            assertThat(JsonText.read(json))
                    .isEqualTo(JsonText.read(JsonFormat.printer()
                            .alwaysPrintFieldsWithNoPresence()
                            .print(merged)));
            assertThat(schema.encode(json, "")).isEqualTo(indexed(merged.toByteString()));
            return true;
        });
    }

    @Test
    void aCompatibleReaderParsesAndKeepsWhatTheWriterSets() {
        fuzz(random -> {
            List<String> fields = fields(random);
            boolean proto3 = random.nextBoolean();
            ProtobufSchema writer = schema(fields, proto3, random);
            int changed = random.nextInt(fields.size());
            String[] before = fields.get(changed).split(" ", -1);
            int part = random.nextInt(2);
            before[part] = fields(random).get(0).split(" ", -1)[part];
            fields.set(changed, String.join(" ", before));
            ProtobufSchema reader = schema(fields, proto3, random);
            if (!reader.problemsReading(writer, "a", "b").isEmpty()) {
                return false;
            }
            for (int i = 0; i < 10; i++) {
                Message written = message(first(writer), random);
                Message read = DynamicMessage.parseFrom(first(reader), written.toByteString());
                for (FieldDescriptor set : written.getAllFields().keySet()) {
                    FieldDescriptor field = first(reader).findFieldByNumber(set.getNumber());
                    if (field == null || field.getType() == FieldDescriptor.Type.ENUM) {
                        continue;
                    }
                    assertThat(read.getUnknownFields().hasField(field.getNumber()))
                            .isFalse();
                    if (field.hasPresence() || field.isRepeated()) {
                        assertThat(read.getAllFields()).containsKey(field);
                    }
                }
            }
            return true;
        });
    }

    /** Returns a place and a type for each field number. */
    private static List<String> fields(Random random) {
        List<String> places = List.of("optional", "required", "repeated", "absent", "x", "y");
        return Stream.generate(() -> pick(places, random) + " " + pick(TYPES, random))
                .limit(6)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static ProtobufSchema schema(List<String> fields, boolean proto3, Random random) {
        Map<String, String> blocks = new HashMap<>(Map.of("", "", "x", "", "y", "", "absent", ""));
        for (int i = 0; i < fields.size(); i++) {
            String[] field = fields.get(i).split(" ", -1);
            boolean labelled = !blocks.containsKey(field[0]);
            blocks.merge(
                    labelled ? "" : field[0],
                    (labelled ? fields.get(i) : field[1]) + " f_" + i + " = " + (i + 1) + ";",
                    String::concat);
        }
        String text =
                "message M { %s oneof x { %s } oneof y { %s } } message N { optional bool a = 1; repeated E b = 2; } enum E { A = 0; B = %d; }"
                        .formatted(blocks.get(""), blocks.get("x"), blocks.get("y"), 1 + random.nextInt(2));
        return parse(proto3 ? PROTO3 + text.replace("required", "") : text);
    }

    private static Message message(Descriptor type, Random random) {
        var message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            for (int i = field.isRequired() ? 1 : random.nextInt(3); i > 0; i--) {
                long bits = random.nextInt(4) == 0 ? 0 : random.nextLong();
                Object value = switch (field.getJavaType()) {
                    case INT -> (int) bits;
                    case LONG -> bits;
                    case FLOAT -> (float) bits / 7;
                    case DOUBLE -> bits / 7e20;
                    case BOOLEAN -> bits > 0;
                    case STRING -> bits == 0 ? "" : "<\"é\n" + bits;
                    // Bytes may become a string on the assumption that they are UTF-8.
                    case BYTE_STRING -> ByteString.copyFromUtf8("ÿ" + bits);
                    case ENUM -> pick(field.getEnumType().getValues(), random);
                    case MESSAGE -> message(field.getMessageType(), random);
                };
                if (field.isRepeated()) {
                    message.addRepeatedField(field, value);
                } else {
                    message.setField(field, value);
                }
            }
        }
        return message.build();
    }

    private static String damage(String text, Random random) {
        List<String> pieces = new ArrayList<>(List.of(text.split("\\b|(?<=\\W)")));
        for (int i = random.nextInt(2); i >= 0; i--) {
            pieces.set(random.nextInt(pieces.size()), random.nextInt(4) == 0 ? "" : pick(pieces, random));
        }
        return String.join("", pieces);
    }

    private static byte[] damage(byte[] original, Random random) {
        byte[] bytes = original.clone();
        for (int i = random.nextInt(2); i >= 0; i--) {
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(random.nextBoolean() ? 20 : 256);
        }
        return bytes;
    }

    private static <T> T pick(List<T> items, Random random) {
        return items.get(random.nextInt(items.size()));
    }

    private static <T> @Nullable T unlessRefused(Supplier<T> call) {
        try {
            return call.get();
        } catch (FormatException e) {
            return null;
        }
    }
}
