// SPDX-License-Identifier: Apache-2.0
package io.varve.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimesTest {
    @Test
    void shouldReadEveryTimeThatVarvePrints() {
        long pastTheYear9999 = 300_000_000_000_000L;
        new Random(1).longs(1_000, 0, pastTheYear9999).forEach(millis -> {
            String printed = Times.rfc3339(millis);
            assertThat(Times.withZone(printed).toEpochMilli()).as(printed).isEqualTo(millis);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"2026-02-29T12:00:00.000Z", "2026-01-31T24:00:00.000Z", "2026-01-31T12:00:60.000Z"})
    void shouldRefuseATimeThatDoesNotExist(String text) {
        assertThatThrownBy(() -> Times.withZone(text)).isInstanceOf(DateTimeException.class);
    }
}
