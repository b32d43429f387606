// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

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
        Path file = repository().resolve(page);
        if (System.getProperty("update-golden") != null) {
            try {
                Files.writeString(file, NOTICE + text);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        assertThat(file)
                .as("%s is out of date; run dev/release/generate-docs and commit the result", page)
                .usingCharset("UTF-8")
                .hasContent(NOTICE + text);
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
