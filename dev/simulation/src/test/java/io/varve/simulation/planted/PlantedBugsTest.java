// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.planted;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.difflib.patch.PatchFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** That somebody notices them takes minutes, and is {@code dev/planted-bugs}' business. */
@Tag("slow")
class PlantedBugsTest {
    static List<PlantedBug> bugs() throws IOException {
        return PlantedBug.all();
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void shouldStillFitTheCodeAndNameWhoNotices(PlantedBug bug, @TempDir Path classes)
            throws IOException, PatchFailedException {
        bug.plant(classes);
        assertThat(classes).isNotEmptyDirectory();
        if (bug.finder() instanceof PlantedBug.Finder.Schedule schedule) {
            assertThat(OneSchedule.exists(schedule.test())).as(schedule.test()).isTrue();
        }
    }
}
