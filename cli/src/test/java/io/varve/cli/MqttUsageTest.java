// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MqttUsageTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mqtt route                            | needs a command: add, list, remove
            mqtt route add telemetry dev/#        | give the filter first
            mqtt route add a t --direction inward | inward
            mqtt route remove dev/#               | add -y to confirm
            mqtt session list --limit 0           | --limit must be at least 1, not 0
            mqtt session delete a b c d e f a     | This deletes 6 sessions (a, b, c, d, e, ...)
            mqtt retained delete dev# -y          | a wildcard must be a whole level
            """)
    void shouldExplainAMistakeBeforeItConnects(String line, String message) {
        CommandRun run = CommandRun.of(line.split(" "));

        assertThat(run.err()).contains(message);
        assertThat(run.exitCode()).isEqualTo(ExitStatus.USAGE.code());
    }
}
