// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import static io.varve.schemas.protobuf.Protos.parse;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.schemas.format.ParsedSchema;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufCompatibilityTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            optional int32 a = 1;                     | optional uint64 renamed = 1; optional M b = 2; |
            optional int32 a = 1;                     | optional E a = 1; enum E { A = 0; }            |
            optional string a = 1; optional M b = 2;  | repeated bytes a = 1;                          |
            map<string, M> a = 1;                     | map<string, M> renamed = 1;                    |
            optional M a = 1;                         | oneof o { M a = 1; M b = 2; }                  |
            required bool a = 1;                      | optional bool a = 1;                           |
            optional int32 a = 1;                     | optional sint32 a = 1;        | field M.a (number 1) is sint32 in v2, but int32 in v1
            optional M a = 1;                         | optional N a = 1; message N{} | is message M.N in v2, but message M in v1
            repeated int32 a = 1;                     | optional int32 a = 1;         | is singular in v2, but repeated in v1
            map<string, M> a = 1;                     | map<string, bool> a = 1;      | M.AEntry.value (number 2) is bool
            message N {}                              | ;                             | message M.N is missing in v2
            ;                                         | required bool a = 1;          | is required in v2, but missing in v1
            required bool a = 1;                      | ;                             | is missing in v2, but required in v1
            oneof o { M a = 1; M b = 2; }             | oneof o { M a = 1; }          | M.b (number 2) is missing from oneof o
            optional M a = 1; optional M b = 2;       | oneof o { M a = 1; M b = 2; } | M.b (number 2) is in oneof o with a
            oneof o { M a = 1; } optional M b = 2;    | oneof o { M a = 1; M b = 2; } | M.b (number 2) is in oneof o with a
            """)
    void aChangeIsRefusedOnlyIfItBreaksTheReader(String writer, String reader, @Nullable String problem) {
        List<String> problems =
                parse("message M {" + reader + "}").problemsReading(parse("message M {" + writer + "}"), "v2", "v1");
        if (problem == null) {
            assertThat(problems).isEmpty();
        } else {
            assertThat(problems).singleElement().asString().contains(problem);
        }
    }

    @Test
    void aChangedPackageIsRefused() {
        assertThat(parse("package b;").problemsReading(parse("package a;"), "v2", "v1"))
                .containsExactly("the package is \"b\" in v2, but \"a\" in v1");
    }

    @Test
    void aChangeInAReferencedMessageCounts() {
        Function<String, ParsedSchema> with = type -> parse(
                "import 'a'; message M { optional A a = 1; }",
                Map.of("a", "message A { optional " + type + " n = 1; }"));
        assertThat(with.apply("float").problemsReading(with.apply("double"), "v2", "v1"))
                .containsExactly("field A.n (number 1) is float in v2, but double in v1");
    }
}
