// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WaitIndicatorTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final AtomicLong nanos = new AtomicLong(-5);

    @Test
    void shouldPrintOneLineWithoutATerminal() {
        WaitIndicator wait = begin("", false);

        passUntil(wait, Duration.ofMillis(1_999));
        assertThat(err.toString(UTF_8)).isEmpty();
        passUntil(wait, Duration.ofSeconds(10));
        wait.close();

        assertThat(err.toString(UTF_8)).isEqualTo("waiting for an answer of a:1, up to 1m ...\n");
    }

    @Test
    void shouldCountTheSecondsOnAScreenAndLeaveNothingThere() {
        WaitIndicator wait = begin("2", true);

        passUntil(wait, Duration.ofSeconds(3));
        wait.close();

        assertThat(err.toString(UTF_8))
                .isEqualTo("\r\u001b[Kwaiting for an answer of a:1 ... 2s of 1m"
                        + "\r\u001b[Kwaiting for an answer of a:1 ... 3s of 1m\r\u001b[K");
    }

    @Test
    void shouldStaySilentWhenAProgramExpectsJson() {
        WaitIndicator wait = begin("", true);

        passUntil(wait, Duration.ofSeconds(10));

        assertThat(err.toString(UTF_8)).isEmpty();
    }

    private WaitIndicator begin(String terminals, boolean forPrograms) {
        Console console = new Console(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                new PrintStream(err, true, UTF_8),
                terminals,
                Map.of());
        return new WaitIndicator(console, "an answer of a:1", LIMIT, forPrograms, nanos::get);
    }

    /** Advances the clock, with a tick every 100 ms. */
    private void passUntil(WaitIndicator wait, Duration elapsed) {
        while (wait.elapsed().compareTo(elapsed) < 0) {
            nanos.addAndGet(Math.min(100_000_000, elapsed.minus(wait.elapsed()).toNanos()));
            wait.tick();
        }
    }
}
