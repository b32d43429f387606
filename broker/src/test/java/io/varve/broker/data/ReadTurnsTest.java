// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadTurnsTest {
    @Test
    void shouldGiveEachWaitingStreamOneTurnInTheOrderOfArrival() {
        List<String> served = new ArrayList<>();
        Runnable eager = () -> served.add("eager");
        ReadTurns turns = new ReadTurns(1);
        assertThat(turns.tryTake(eager)).isTrue();

        assertThat(turns.tryTake(eager)).isFalse();
        assertThat(turns.tryTake(() -> served.add("other"))).isFalse();
        assertThat(turns.tryTake(eager)).isFalse();
        turns.giveBack();
        turns.giveBack();
        turns.giveBack();

        assertThat(served).containsExactly("eager", "other");
        assertThat(turns.tryTake(eager)).isTrue();
    }
}
