// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.records.IsolationOption;
import io.varve.client.Isolation;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionUsageTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            transaction abort                                | needs a transactional id
            transaction abort --partition orders:3           | varve transaction list --partition orders:3
            transaction abort billing-7 --offset 812         | cannot be combined
            transaction abort --partition orders --offset 1  | a partition is needed
            transaction abort billing-7                      | add -y to confirm
            transaction list --partition orders              | a partition is needed
            consume orders --isolation serializable          | write read_committed or read_uncommitted
            """)
    void shouldRefuseAMistakeBeforeItConnects(String line, String message) {
        CommandRun run = CommandRun.of(line.split(" "));

        assertThat(run.exitCode()).isEqualTo(ExitStatus.USAGE.code());
        assertThat(run.err()).contains(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read_committed", "READ-COMMITTED", " Read Committed ", "readCommitted", "committed"})
    void shouldAcceptEverySpellingOfAnIsolationLevel(String spelling) {
        assertThat(new IsolationOption().convert(spelling)).isEqualTo(Isolation.READ_COMMITTED);
        assertThat(new IsolationOption().convert(spelling.replaceFirst("(?i)comm", "uncomm")))
                .isEqualTo(Isolation.READ_UNCOMMITTED);
    }
}
