// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.avro;

import static io.varve.schemas.avro.AvroSchemaTest.json;
import static io.varve.schemas.avro.AvroSchemaTest.parse;
import static io.varve.schemas.avro.AvroSchemaTest.record;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.ParsedSchema;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;

/** Random schemas and values, with Avro's library as the reference. */
class AvroFuzzTest {
    private static final List<String> PRIMITIVES =
            List.of("null", "boolean", "int", "long", "float", "double", "string", "bytes");
    private static final List<String> TIMES =
            List.of("time-micros", "timestamp-millis", "timestamp-nanos", "local-timestamp-micros");

    @Test
    void whatAvroWritesIsDecodedAndEncodedWithoutLoss() {
        forEachSeed(random -> {
            Schema type = avro(new Schemas(random.nextLong(), -1).root());
            ParsedSchema schema = parse(type.toString());
            Object value = value(type, random, 0);
            ByteString plain = write(type, value, out -> EncoderFactory.get().binaryEncoder(out, null));
            ByteString blocks = write(
                    type,
                    value,
                    out -> new EncoderFactory().configureBlockSize(64).blockingBinaryEncoder(out, null));
            ByteString encoded = schema.encode(schema.decode(blocks), "");

            assertThat(encoded).as("%s", type).isEqualTo(plain);
            var in = DecoderFactory.get().binaryDecoder(encoded.toByteArray(), null);
            new GenericDatumReader<>(type, type, new GenericData().setFastReaderEnabled(false)).read(null, in);
            assertThat(in.isEnd()).isTrue();
            // Avro's JSON has these logical types as bytes, and its {"map": {}} can also be a plain map.
            String wrapped = write(type, value, out -> EncoderFactory.get().jsonEncoder(type, out))
                    .toStringUtf8();
            if (!type.toString().matches(".*(decimal|uuid).*")
                    && !(type.toString().contains("map")
                            && type.toString().matches(".*\"(type|items|values)\":\\[.*"))) {
                assertThat(schema.encode(wrapped, ""))
                        .as("%s in %s", wrapped, type)
                        .isEqualTo(plain);
            }
        });
    }

    @Test
    void theVerdictOnAChangedSchemaIsAvros() {
        Set<Boolean> verdicts = new HashSet<>();
        forEachSeed(random -> {
            long seed = random.nextLong();
            String reader = new Schemas(seed, random.nextInt(30)).root();
            String writer = new Schemas(seed, random.nextInt(30)).root();
            boolean expected = SchemaCompatibility.checkReaderWriterCompatibility(avro(reader), avro(writer))
                            .getType()
                    == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE;
            verdicts.add(expected);

            assertThat(parse(reader).problemsReading(parse(writer), "r", "w").isEmpty())
                    .as("%s reads %s", reader, writer)
                    .isEqualTo(expected);
        });
        assertThat(verdicts).hasSize(2);
    }

    @Test
    void damagedInputGivesAResultOrAReadableRefusal() {
        forEachSeed(random -> {
            Schema type = avro(new Schemas(random.nextLong(), -1).root());
            ParsedSchema schema = parse(type.toString());
            ByteString valid = write(
                    type, value(type, random, 0), out -> EncoderFactory.get().binaryEncoder(out, null));
            int at = random.nextInt(valid.size() + 1);
            ByteString damaged = valid.substring(0, at)
                    .concat(ByteString.copyFrom(bytes(random, random.nextInt(3))))
                    .concat(valid.substring(Math.min(at + 1, valid.size())));

            unlessRefused(() -> schema.decode(damaged));
            unlessRefused(() -> schema.encode(damage(schema.decode(valid), random), ""));
            unlessRefused(() -> parse(damage(type.toString(), random)).print(true))
                    .ifPresent(text -> assertThat(parse(text).print(true)).isEqualTo(text));
        });
    }

    private static <T> Optional<T> unlessRefused(Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (FormatException e) {
            assertThat(e.getMessage()).doesNotContain("java.", "org.apache", "jackson", "Exception");
            return Optional.empty();
        }
    }

    private static String damage(String json, Random random) {
        return Pattern.compile("\"\\w*\"(?!:)|\\d+")
                .matcher(json)
                .replaceAll(token -> random.nextInt(10) > 0
                        ? token.group()
                        : pick(random, List.of("null", "-1", "1e99", "[]", "{}", "\"\"", "\"x\"", "\"int\"")));
    }

    private static void forEachSeed(ThrowingConsumer<Random> test) {
        for (int seed = 0; seed < Integer.getInteger("schemas.fuzz.seeds", 200); seed++) {
            try {
                test.accept(new Random(new SplittableRandom(seed).nextLong()));
            } catch (Throwable e) {
                throw new AssertionError("seed " + seed + ": " + e, e);
            }
        }
    }

    private static Schema avro(String text) {
        return new Schema.Parser().parse(json(text));
    }

    private interface Encoding {
        Encoder open(OutputStream out) throws IOException;
    }

    private static ByteString write(Schema type, @Nullable Object value, Encoding encoding) throws IOException {
        var out = ByteString.newOutput();
        Encoder encoder = encoding.open(out);
        new GenericDatumWriter<>(type).write(value, encoder);
        encoder.flush();
        return out.toByteString();
    }

    private static @Nullable Object value(Schema type, Random random, int depth) {
        int items = depth > 5 ? 0 : random.nextInt(3);
        return switch (type.getType()) {
            case NULL -> null;
            case BOOLEAN -> random.nextBoolean();
            case INT -> random.nextInt() >> random.nextInt(32);
            case LONG -> random.nextLong() >> random.nextInt(64);
            case FLOAT -> pick(random, List.of(random.nextFloat(), -0f, Float.NaN, Float.MAX_VALUE));
            case DOUBLE ->
                pick(random, List.of(random.nextGaussian(), 1.0, Double.NEGATIVE_INFINITY, Double.MIN_VALUE));
            case STRING -> pick(random, List.of("", "A", "NaN", "12", "1970-01-01", "<é\n\"😀"));
            case BYTES -> ByteBuffer.wrap(BigInteger.valueOf(random.nextInt()).toByteArray());
            case FIXED -> new GenericData.Fixed(type, bytes(random, type.getFixedSize()));
            case ENUM -> new GenericData.EnumSymbol(type, pick(random, type.getEnumSymbols()));
            case UNION -> value(pick(random, type.getTypes()), random, depth);
            case ARRAY ->
                IntStream.range(0, items)
                        .mapToObj(i -> value(type.getElementType(), random, depth + 1))
                        .toList();
            case MAP -> {
                Map<String, Object> map = new HashMap<>();
                IntStream.range(0, items)
                        .forEach(i -> map.put(pick(random, PRIMITIVES), value(type.getValueType(), random, depth + 1)));
                yield map;
            }
            case RECORD -> {
                var record = new GenericData.Record(type);
                type.getFields().forEach(field -> record.put(field.pos(), value(field.schema(), random, depth + 1)));
                yield record;
            }
        };
    }

    private static byte[] bytes(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Two generators with one seed differ from the choice that {@code changed} counts to. */
    private static final class Schemas {
        private final Random random;
        private int changed;
        private int names;

        Schemas(long seed, int changed) {
            this.random = new Random(seed);
            this.changed = changed;
        }

        private int choose(int bound) {
            return (random.nextInt(bound) + (changed-- == 0 ? 1 : 0)) % bound;
        }

        String root() {
            return record("n.Root", field("a", 0), field("b", 0));
        }

        private String field(String name, int depth) {
            return switch (choose(6)) {
                case 0 -> "{'name':'x" + name + "','type':'int','default':1}";
                case 1 -> "{'name':'y" + name + "','aliases':['" + name + "'],'type':" + type(depth) + "}";
                default -> AvroSchemaTest.field(name, type(depth));
            };
        }

        private String type(int depth) {
            int kinds = depth > 2 ? 10 : 14;
            return choose(3) > 0
                    ? branch(choose(kinds), depth + 1)
                    : IntStream.rangeClosed(0, choose(4))
                            .map(i -> choose(kinds))
                            .distinct()
                            .mapToObj(kind -> branch(kind, depth + 1))
                            .toList()
                            .toString();
        }

        private String branch(int kind, int depth) {
            int id = kind < 8 ? 0 : names++;
            String name = kind >= 8 && choose(4) == 0
                    ? "'name':'M" + id + "','aliases':['N" + id + "']"
                    : "'name':'N" + id + "'";
            return switch (kind) {
                case 2 -> choose(3) > 0 ? "'int'" : "{'type':'int','logicalType':'date'}";
                case 3 -> choose(2) > 0 ? "'long'" : "{'type':'long','logicalType':'" + TIMES.get(choose(4)) + "'}";
                case 7 ->
                    choose(2) > 0
                            ? "'bytes'"
                            : "{'type':'bytes','logicalType':'decimal','precision':12,'scale':" + choose(3) + "}";
                case 8 ->
                    "{'type':'fixed'," + name + ",'size':"
                            + List.of("1", "2", "16,'logicalType':'uuid'").get(choose(3)) + "}";
                case 9 ->
                    "{'type':'enum'," + name + ",'symbols':"
                            + List.of("['A']", "['A','B']", "['B'],'default':'B'")
                                    .get(choose(3)) + "}";
                case 10 -> "{'type':'array','items':" + (choose(4) == 0 ? "'Root'" : type(depth)) + "}";
                case 11 -> "{'type':'map','values':" + type(depth) + "}";
                case 12, 13 ->
                    "{'type':'record'," + name + ",'fields':[" + field("a", depth)
                            + (choose(2) == 0 ? "" : "," + field("b", depth)) + "]}";
                default -> "'" + PRIMITIVES.get(kind) + "'";
            };
        }
    }
}
