// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the commands of the HTTP guide, and compares their output with that of the page. */
final class HttpGuide {
    private HttpGuide() {}

    /**
     * @param varve the command that reaches the cluster
     * @param curlOptions those of a login
     */
    static void follow(String url, String varve, String curlOptions, Path directory, Map<String, String> variables)
            throws IOException {
        List<String> lines = Pattern.compile("(?s)\n```\n(\\$ .*?)\n```")
                .matcher(Files.readString(ComposeProject.SOURCES.resolve("docs/guides/http.md")))
                .results()
                .flatMap(block -> block.group(1).lines())
                .toList();
        String script =
                "cd \"$0\"; varve() { %s \"$@\" < /dev/null 2>> notes; }; curl() { command curl -s --noproxy '*' %s \"$@\"; }\n"
                                .formatted(varve, curlOptions)
                        + lines.stream()
                                .filter(line -> line.startsWith("$ "))
                                .map(line -> line.substring(2).replace("http://localhost:8082", url))
                                .collect(Collectors.joining("\n"));

        String output = Commands.run(List.of("bash", "-c", script, directory.toString()), variables);

        assertThat(masked(output.lines())).isEqualTo(masked(lines.stream().filter(line -> !line.startsWith("$ "))));
    }

    private static List<String> masked(Stream<String> lines) {
        return lines.filter(line -> !line.isEmpty())
                .map(line -> line.replaceAll("\"leaderEpoch\":\\d+,\"timestamp\":\"[^\"]*\"|A[\\w-]{22,}", "*"))
                .toList();
    }
}
