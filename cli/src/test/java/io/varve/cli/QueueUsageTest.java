// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueueUsageTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            consume t --exec true                             | --exec needs a queue
            consume t --queue q --concurrency 2               | --concurrency applies only to --exec
            consume t --queue q --exec true --concurrency 0   | from 1 to 1000, not 0
            consume t --queue=                                | --queue is empty
            consume t --queue q -g g                          | --group cannot be combined with --queue
            consume t --queue q --from end                    | varve queue reset q --to POSITION
            consume t --queue q --to 5                        | --to cannot be combined with --queue
            consume t --queue q --tail 5                      | --tail cannot be combined with --queue
            consume t --queue q -p 0                          | --partitions cannot be combined with --queue
            consume t --queue q --isolation read_committed    | --set share.isolation.level=LEVEL
            consume t --queue q -f %]                         | cannot be combined with --queue
            consume t --queue q --job-timeout 1m              | --job-timeout applies only to --exec
            consume t --queue q --exec true --job-timeout 0s  | --job-timeout must be above 0
            consume t --queue q --exec (true                  | the shell cannot parse the command of --exec
            produce t v --delay 99999999999999d               | at most 36500d, not 99999999999999d
            produce t v --deliver-at 1930-01-31               | must be in 1970 or later
            queue alter q --lock 30                           | '30' is not a time
            queue alter q --backoff 500us                     | a whole number of milliseconds
            queue alter q --lock 99999999999999d              | a whole number of milliseconds
            queue redrive q --since 2999-01-31 --execute      | is in the future
            produce t v --delay 10                            | '10' is not a time
            produce t v --delay 1m --deliver-at 2030-01-31    | --delay cannot be combined with --deliver-at
            produce t v --deliver-at 10m                      | use --delay 10m
            queue create q                                    | needs TOPIC
            queue create q t --from 5                         | --from must be beginning or end, not '5'
            queue create q t --order key -c queue.order=none  | queue.order is set twice
            queue create q t --no-dead-letter-topic --dead-letter-topic d | cannot be combined
            queue alter q                                     | no change is given
            queue alter q --set queue.order                   | 'queue.order' is not KEY=VALUE
            queue reset q                                     | needs --to
            queue reset q --to yesterday                      | 'yesterday' is not a position
            queue delete q                                    | add -y to confirm
            queue dead q -n 1m                                | at most 100,000 rows, not 1,000,000
            queue redrive q --since soon                      | write 1h for an hour ago
            """)
    void shouldRefuseAMistakeBeforeItConnects(String line, String message) {
        // Parsing this address fails with another message, so a command that tries to connect fails the test.
        CommandRun run = CommandRun.with(Map.of("VARVE_BOOTSTRAP", "no address"), line.split(" +"));

        assertThat(run.err()).startsWith("error: USAGE: ").contains(message).hasLineCount(2);
        assertThat(run.exitCode()).isEqualTo(ExitStatus.USAGE.code());
    }
}
