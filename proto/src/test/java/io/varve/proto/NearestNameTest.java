// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class NearestNameTest {
    private static final List<String> WORDS = List.of("create", "delete", "describe", "list", "ls");

    @Test
    void shouldFindTheWordWithTheFewestEdits() {
        assertThat(NearestName.of("crate", WORDS)).contains("create");
        assertThat(NearestName.of("descirbe", WORDS)).contains("describe");
        assertThat(NearestName.of("lsit", WORDS)).contains("list");
    }

    @Test
    void shouldFindTheWordThatGoesOnAsTheOneTyped() {
        assertThat(NearestName.of("desc", WORDS)).contains("describe");
    }

    @Test
    void shouldFindNothingForAWordThatIsFarFromAll() {
        assertThat(NearestName.of("frobnicate", WORDS)).isEmpty();
    }

    @Test
    void shouldCountASwapOfNeighboursAsOneEdit() {
        assertThat(NearestName.edits("prodcue", "produce")).isEqualTo(1);
        assertThat(NearestName.edits("", "abc")).isEqualTo(3);
        assertThat(NearestName.edits("same", "same")).isZero();
    }

    @Test
    void shouldAllowMoreEditsInTheNameOfASetting() {
        List<String> settings = List.of("data.dir", "io.threads");
        assertThat(NearestName.of("num.threads.2", settings)).isEmpty();
        assertThat(NearestName.ofSetting("num.threads.2", settings)).contains("io.threads");
    }
}
