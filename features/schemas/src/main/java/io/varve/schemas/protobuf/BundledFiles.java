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

    private BundledFiles() {}

    static @Nullable String text(String name) {
        if (name.equals("confluent/meta.proto")) {
            return META;
        }
        // Confluent's JavaScript client has compiled the file under the second name.
        if (name.equals("confluent/type/decimal.proto") || name.equals("confluent/types/decimal.proto")) {
            return DECIMAL;
        }
        if (!GOOGLE.matcher(name).matches()) {
            return null;
        }
        try (InputStream in = BundledFiles.class.getResourceAsStream("/" + name)) {
            return in == null ? null : new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
