// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The console's static files, which are served unchanged from the class path. */
final class ConsoleFiles {
    private static final String PREACT = "/META-INF/resources/webjars/preact/10.28.0/dist/preact.module.js";
    private static final Pattern NAME = Pattern.compile("/console/([a-z]+[.](js|css|svg))");
    private static final Map<String, String> TYPES =
            Map.of("js", "text/javascript", "css", "text/css", "svg", "image/svg+xml");

    record Content(String type, String text) {}

    private ConsoleFiles() {}

    static Optional<Content> find(String path) throws IOException {
        if (path.equals("/")) {
            return read("index.html", "text/html");
        }
        Matcher file = NAME.matcher(path);
        if (!file.matches()) {
            return Optional.empty();
        }
        return read(
                file.group(1).equals("preact.js") ? PREACT : file.group(1),
                Objects.requireNonNull(TYPES.get(file.group(2))));
    }

    private static Optional<Content> read(String resource, String type) throws IOException {
        try (InputStream in = ConsoleFiles.class.getResourceAsStream(resource)) {
            return in == null ? Optional.empty() : Optional.of(new Content(type, new String(in.readAllBytes(), UTF_8)));
        }
    }
}
