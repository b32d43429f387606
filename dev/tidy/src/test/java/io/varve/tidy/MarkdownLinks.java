// SPDX-License-Identifier: Apache-2.0
package io.varve.tidy;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the links and the anchors of a Markdown page, as GitHub renders it. */
final class MarkdownLinks {
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *``` *$");
    private static final Pattern CODE_SPAN = Pattern.compile("`[^`\n]*`");
    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.*)$");
    private static final Pattern EXPLICIT_ANCHOR = Pattern.compile("<a (?:id|name)=\"([^\"]+)\"");

    private MarkdownLinks() {}

    /** Returns the targets of the links and images that stay within the repository. */
    static List<String> localTargets(String page) {
        return LINK.matcher(CODE_SPAN.matcher(withoutCodeBlocks(page)).replaceAll(""))
                .results()
                .map(link -> link.group(1))
                .filter(target -> !target.matches("[a-z]+:.*"))
                .toList();
    }

    static Set<String> anchors(String page) {
        String text = withoutCodeBlocks(page);
        Set<String> anchors = new HashSet<>();
        HEADING.matcher(text).results().forEach(heading -> {
            String anchor = LINK.matcher(heading.group(1))
                    .replaceAll("")
                    .strip()
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\w -]", "")
                    .replace(' ', '-');
            String unique = anchor;
            for (int repeat = 1; !anchors.add(unique); repeat++) {
                unique = anchor + "-" + repeat;
            }
        });
        EXPLICIT_ANCHOR.matcher(text).results().forEach(anchor -> anchors.add(anchor.group(1)));
        return anchors;
    }

    private static String withoutCodeBlocks(String page) {
        return CODE_BLOCK.matcher(page).replaceAll("");
    }
}
