// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps a reference page of the manual equal to the text that a test generates from the code. */
public final class GeneratedPage {
    private static final String NOTICE =
            "<!-- This page is generated from the code. Change the code, then run dev/release/generate-docs. -->\n\n";

    private GeneratedPage() {}

    /**
     * Fails if the page differs from {@code text}. With {@code -Dupdate-golden}, it writes the page instead.
     *
     * @param page the path of the page, relative to the root of the repository
     */
    public static void check(String page, String text) {
        compare(page, NOTICE + text);
    }

    private static void compare(String page, String text) {
        Path file = repository().resolve(page);
        if (System.getProperty("update-golden") != null) {
            try {
                Files.writeString(file, text);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        assertThat(file)
                .as("%s is out of date; run dev/release/generate-docs and commit the result", page)
                .usingCharset("UTF-8")
                .hasContent(text);
    }

    /**
     * Like {@link #check}, for the first table of a section in a page that is otherwise written by hand.
     *
     * @param section the path of the page, {@code #}, and the anchor of a second-level heading
     */
    public static void checkTable(String section, String table) {
        String[] parts = section.split("#");
        String page = read(parts[0]);
        Matcher found = Pattern.compile("(?ism)^## " + parts[1].replace('-', ' ') + "$.*?((?:^[|][^\\n]*\\n)+)")
                .matcher(page);
        assertThat(found.find()).as("%s has a table", section).isTrue();
        compare(parts[0], page.substring(0, found.start(1)) + table + page.substring(found.end(1)));
    }

    /** @param path relative to the root of the repository */
    public static String read(String path) {
        try {
            return Files.readString(repository().resolve(path));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns text that is safe in a cell of a Markdown table: one line, with its vertical bars escaped. */
    public static String cell(String text) {
        return text.strip().replaceAll("\\s*\\R\\s*", " ").replace("|", "\\|");
    }

    private static Path repository() {
        for (Path directory = Path.of("").toAbsolutePath(); directory != null; directory = directory.getParent()) {
            if (Files.exists(directory.resolve("mvnw"))) {
                return directory;
            }
        }
        throw new IllegalStateException(
                "the test does not run inside the repository: " + Path.of("").toAbsolutePath());
    }
}
