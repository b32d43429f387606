// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SamplerTest {
    @Test
    void shouldSampleOnlyAfterTheResultWasRead() {
        Sampler<Integer> sampler = new Sampler<>() {
            private int taken;

            @Override
            protected CompletableFuture<List<Integer>> take() {
                return CompletableFuture.completedFuture(List.of(++taken));
            }
        };

        sampler.sample().join();
        assertThat(sampler.latest()).isEmpty();

        sampler.sample().join();
        sampler.sample().join();
        assertThat(sampler.latest()).containsExactly(1);
    }
}
