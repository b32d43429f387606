// SPDX-License-Identifier: Apache-2.0
package io.varve.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The launchers, and the scripts of the build that {@code ./varve} starts, must run on macOS. CI has no Mac, so this test looks for the usual
 * features that bash 3.2 and BSD tools lack. A line that other systems never reach ends with the comment {@code # Linux only}.
 */
class PortableScriptsTest {
    private static final List<String> SCRIPTS = List.of(
            "varve", "mvnw", "compose-features", "distribution/src/main/dist/bin/varve", "distribution/src/build/tree");

    private static final String OPTION = "\\b[^|;]* -[a-zA-Z]*";

    private static final Pattern UNPORTABLE = Pattern.compile(String.join(
            "|",
            // bash 4 and later
            "\\b(mapfile|readarray|coproc|BASHPID|EPOCHSECONDS|EPOCHREALTIME|globstar|lastpipe|inherit_errexit)\\b",
            "\\b(declare|local|typeset) -[a-zA-Z]*[Aglnu]",
            "\\$\\{\\w+(\\[[^]]*])?(,|\\^|@[A-Za-z])",
            "\\[-\\d+]|;;?&|\\|&|&>>|\\{\\w+}[<>]|\\[\\[? -v |\\bwait -n",
            // GNU and util-linux
            "(^|[\\s(|])(flock|setsid|timeout|realpath|nproc|tac|stat) ",
            "\\breadlink" + OPTION + "[fem]",
            "\\b(mv|cp|ln)" + OPTION + "[Ttur]\\b",
            "\\bsed" + OPTION + "[izr]\\b",
            "\\bsed\\b.*\\\\[sSwWn+]",
            "\\b(xargs|date|touch)" + OPTION + "d\\b",
            "\\binstall" + OPTION + "D",
            "\\bgrep" + OPTION + "P",
            "\\bfind\\b.* -(printf|quit|regextype)",
            "\\b(cat|cp|cut|find|grep|head|ln|ls|mkdir|mktemp|mv|rm|sed|sort|tail|tr|xargs) --[a-z]"));

    private static final SourceTree TREE = SourceTree.ofThisRepository();

    @Test
    void shouldUseNothingThatBash3OrBsdToolsLack() {
        for (String script : SCRIPTS) {
            assertThat(SourceTree.lines(TREE.resolve(script)))
                    .as(script)
                    .filteredOn(line -> !line.strip().startsWith("#") && !line.endsWith("# Linux only"))
                    .filteredOn(UNPORTABLE.asPredicate())
                    .isEmpty();
        }
    }

    /** Before version 4.4, bash takes an empty array for an unset variable. */
    @Test
    void shouldNotCombineArraysWithNounset() {
        for (String script : SCRIPTS) {
            String text = SourceTree.text(TREE.resolve(script));
            if (text.contains("[@]")) {
                assertThat(text).as(script).doesNotContainPattern("(?m)^set -[a-z]*u");
            }
        }
    }

    @Test
    void shouldRecognizeUnportableLines() {
        assertThat(List.of(
                        "self=$(readlink -f -- \"$0\")",
                        "  flock -s 7",
                        "mv -T a b",
                        "[[ ${SIZE,,} =~ $size ]]",
                        "options[-1]+=x",
                        "declare -A names",
                        "tr -d x | sed -z 's/a//'",
                        "find . -type f -printf '%P'"))
                .allMatch(UNPORTABLE.asPredicate());
    }
}
