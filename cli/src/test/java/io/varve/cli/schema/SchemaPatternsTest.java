// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SchemaPatternsTest {
    private static final SchemaPatterns PATTERNS = new SchemaPatterns();

    /** A pattern, a text that it matches, and one that it does not, according to Node's RegExp: with the flag u, or without if that is refused. */
    private static final String[][] CASES = {
        {"^[^[\\]]+$", "a", "a["},
        {"^a$", "a", "a\n"},
        {"^.$", "\u0085", "\u2028"},
        {"^.$", "😀", "ab"},
        {"^\\s+$", "\u00A0\uFEFF\u2029\u000B", "\u0085"},
        {"^[\\S]$", "\u0085", "\u00A0"},
        {"^[^\\S\\n]$", " ", "\n"},
        {"^\\d$", "3", "٣"},
        {"^\\w$", "_", "é"},
        {"a\\b", "aé", "ab"},
        {"a\\B", "ab", "aé"},
        {"^[a&&b]$", "&", "c"},
        {"^[^]$", "\n", ""},
        {"a|[]", "a", "b"},
        {"^[\\b]$", "\b", "b"},
        {"^\\v$", "\u000B", "\n"},
        {"^\\0$", "\u0000", "0"},
        {"^\\ca$", "\u0001", "!"},
        {"^\\u{1F600}$", "😀", "u"},
        {"^[\\uD83D\\uDE00-\\uD83D\\uDE02]$", "😁", "a"},
        {"(?<=^.)a", "😀a", "bba"},
        {"(?<=a+b*)c", "aabc", "bc"},
        {"^[\\p{Letter}]$", "é", "1"},
        {"^\\P{Decimal_Number}$", "a", "٣"},
        {"^\\p{Script=Greek}$", "α", "a"},
        {"^\\p{General_Category=Lowercase_Letter}$", "a", "中"},
        {"^\\p{Alpha}$", "é", "1"},
        {"^\\p{AHex}$", "f", "Ａ"},
        {"^(?<first_name>a|b)\\k<first_name>$", "aa", "ab"},
        {"^(a)?b\\1$", "b", "ab"},
        {"^\\1(a)$", "a", "aa"},
        {"^{a}$", "{a}", "a"},
        {"^a{,2}$", "a{,2}", "a"},
        {"^[\\w-.]$", "-", ","},
        {"^\\_\\e$", "_e", "_\u001B"},
        {"^\\\\A$", "\\A", "A"},
        {"^\\101$", "A", "1"},
        {"^\\k<a>$", "k<a>", ""},
        {"^[[:alpha:]]$", "a]", "a"},
    };

    @Test
    void shouldMatchWhatJavaScriptMatches() {
        for (String[] each : CASES) {
            Predicate<String> pattern = PATTERNS.getRegularExpression(each[0])::matches;
            assertThat(pattern).as(each[0]).accepts(each[1]).rejects(each[2]);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "(?i)a",
                "a++",
                "(?>a)",
                "\\Aa\\z",
                "\\Qa\\E",
                "\\pL",
                "\\p{Alnum}",
                "\\p{IsLatin}",
                "(",
                "a)(b",
                "[b-a]",
                "a\\"
            })
    void shouldRefuseAnotherSyntax(String pattern) {
        assertThatThrownBy(() -> PATTERNS.getRegularExpression(pattern))
                .hasMessageStartingWith("the pattern " + pattern + " is not a regular expression of ECMA-262");
    }
}
