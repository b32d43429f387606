// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class VoterIncarnationTest {

    private final long first = VoterIncarnation.after(VoterIncarnation.NONE, -7);
    private final long second = VoterIncarnation.after(first, 5);
    private final long third = VoterIncarnation.after(second, -1);

    @Test
    void shouldIncreaseRegardlessOfTheRandomPart() {
        assertThat(first).isPositive();
        assertThat(second).isGreaterThan(first);
        assertThat(third).isGreaterThan(second);
    }

    @Test
    void shouldRecognizeACopyFromBeforeTheLastStart() {
        long again = VoterIncarnation.after(first, 6);

        assertThat(VoterIncarnation.isOlderCopy(second, first, again)).isTrue();
        assertThat(VoterIncarnation.isOlderCopy(third, first, again)).isTrue();
        assertThat(VoterIncarnation.isOlderCopy(
                        first, VoterIncarnation.NONE, VoterIncarnation.after(VoterIncarnation.NONE, 8)))
                .isTrue();
    }

    @Test
    void shouldAcceptADirectoryThatIsAtLeastAsNewAsRecorded() {
        assertThat(VoterIncarnation.isOlderCopy(second, second, third)).isFalse();
        assertThat(VoterIncarnation.isOlderCopy(first, second, third)).isFalse();
        assertThat(VoterIncarnation.isOlderCopy(VoterIncarnation.NONE, VoterIncarnation.NONE, first))
                .isFalse();
    }

    @Test
    void shouldAcceptARetryAfterALostResponse() {
        assertThat(VoterIncarnation.isOlderCopy(third, second, third)).isFalse();
    }
}
