// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LastBatchTest {
    @Test
    void shouldFindADivergenceInRecordsThatExpandUpToTheNodesBatchLimit() { // X11
        var last = new LastBatch(new TestLog().writeMebibytes(33).batches.get(0), 34 << 20);

        assertThat(last.compare(new TestLog().write("other").batches, () -> {})).hasValue(0);
    }
}
