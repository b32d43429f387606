// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import org.junit.jupiter.api.Test;

class JsonTextTest {
    @Test
    void aByteOrderMarkAndCommentsAreIgnoredAndNumbersKeepTheirDigits() {
        assertThat(JsonText.compact(JsonText.read("\uFEFF// a\r\n[1.10, /* b */ -0.0, 12345678901234567890123]")))
                .isEqualTo("[1.10,-0.0,12345678901234567890123]");
    }

    @Test
    void propertiesAreSortedAndIndentedAtEveryLevel() {
        assertThat(JsonText.indented(JsonText.sorted(JsonText.read("[{\"b\":[],\"a\":{}}]"))))
                .isEqualTo("[\n  {\n    \"a\": {},\n    \"b\": []\n  }\n]");
    }

    @Test
    void aRefusalNamesThePlaceAndTheCause() {
        refused("{\n\"a\":1,}", "line 2, column 7: a name in double quotes is expected");
        refused("{} {}", "line 1, column 4: more text follows");
        refused("[1", "ends before");
        refused(" ", "empty");
        refused("{\0}\0", "UTF-16");
    }

    @Test
    void inputAndOutputAreBounded() {
        refused("[".repeat(65), "more than 64 levels");
        refused("[" + "{},".repeat(100_000), "more than 200000");
        assertThatThrownBy(() -> JsonText.read("[1,2]", 1, 3)).hasMessageContaining("more than 3 names");
        refused("1e999999999", "exponent");
        refused("1".repeat(2000), "too long");
        assertThatThrownBy(() -> JsonText.compact(new TextNode("€".repeat(1 << 20))))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("3 MiB");
    }

    private static void refused(String text, String message) {
        assertThatThrownBy(() -> JsonText.read(text))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining(message);
    }
}
