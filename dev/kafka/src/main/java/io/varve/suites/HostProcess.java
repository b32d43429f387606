// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;

/** The process of a {@link Host}, which logs to the standard error of this one. <i>Thread-safe.</i> */
final class HostProcess {
    final boolean isVarve;
    private final PrintStream commands;
    private final BufferedReader replies;

    HostProcess(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        isVarve = command.contains("varve");
        commands = new PrintStream(process.getOutputStream(), true, UTF_8);
        replies = process.inputReader(UTF_8);
    }

    /** Halts this process if the host fails, because no later verdict could be trusted. */
    synchronized List<String> call(String... words) {
        commands.println(String.join("\t", words));
        try {
            String reply = replies.readLine();
            if (reply == null || !reply.startsWith("ok")) {
                System.err.println("the host answered \"" + words[0] + "\" with: " + reply);
                Runtime.getRuntime().halt(1);
            }
            return List.of(String.valueOf(reply).split("\t", -1)).stream()
                    .skip(1)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
