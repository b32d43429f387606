// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The files that clients import without declaring a reference (R9). */
final class BundledFiles {
    private static final Pattern GOOGLE = Pattern.compile("google/(protobuf|type)/[a-z_]+\\.proto");
    private static final String META = """
            syntax = "proto3";
            package confluent;
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """;
    private static final String DECIMAL = """
            syntax = "proto3";
            package confluent.type;
            message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
            """;
    /** The Java library has only its own language's features. */
    private static final String FEATURES = """
            package pb;
            import "google/protobuf/descriptor.proto";
            extend google.protobuf.FeatureSet { optional %1$sFeatures %2$s = %3$d; }
            message %1$sFeatures { %4$s }
            """;

    private static final String CPP = """
            optional bool legacy_closed_enum = 1; optional StringType string_type = 2; optional bool enum_name_uses_string_view = 3;
            enum StringType { STRING_TYPE_UNKNOWN = 0; VIEW = 1; CORD = 2; STRING = 3; }
            optional RepeatedType repeated_type = 4; enum RepeatedType { REPEATED_TYPE_UNKNOWN = 0; LEGACY = 1; PROXY = 2; }
            """;
    private static final String GO = """
            optional bool legacy_unmarshal_json_enum = 1; optional APILevel api_level = 2; optional StripEnumPrefix strip_enum_prefix = 3;
            optional OptimizeMode optimize_mode = 4; enum OptimizeMode { OPTIMIZE_MODE_UNSPECIFIED = 0; SPEED = 1; CODE_SIZE = 2; }
            enum APILevel { API_LEVEL_UNSPECIFIED = 0; API_OPEN = 1; API_HYBRID = 2; API_OPAQUE = 3; }
            enum StripEnumPrefix {
              STRIP_ENUM_PREFIX_UNSPECIFIED = 0; STRIP_ENUM_PREFIX_KEEP = 1; STRIP_ENUM_PREFIX_GENERATE_BOTH = 2; STRIP_ENUM_PREFIX_STRIP = 3;
            }
            """;

    private BundledFiles() {}

    static @Nullable String text(String name) {
        return switch (name) {
            case "confluent/meta.proto" -> META;
            // Confluent's JavaScript client has compiled the file under the second name.
            case "confluent/type/decimal.proto", "confluent/types/decimal.proto" -> DECIMAL;
            case "google/protobuf/cpp_features.proto" -> FEATURES.formatted("Cpp", "cpp", 1000, CPP);
            case "google/protobuf/go_features.proto" -> FEATURES.formatted("Go", "go", 1002, GO);
            default -> GOOGLE.matcher(name).matches() ? resource(name) : null;
        };
    }

    private static @Nullable String resource(String name) {
        try (InputStream in = BundledFiles.class.getResourceAsStream("/" + name)) {
            return in == null ? null : new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
