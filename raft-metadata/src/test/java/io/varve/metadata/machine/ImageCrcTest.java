// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.ImageCrc;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SnapshotCodec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ImageCrcTest {

    private final ImageCrc crc = new ImageCrc();

    /** Returns the CRC at the end of the image's snapshot. */
    private static int ofBytes(MetadataImage image) {
        byte[] bytes = SnapshotCodec.encode(image);
        return ByteBuffer.wrap(bytes).getInt(bytes.length - Integer.BYTES);
    }

    @Test
    void shouldBeTheCrcOfTheSnapshotWhateverChangedSince() {
        assertThat(crc.of(MetadataImage.EMPTY)).isEqualTo(ofBytes(MetadataImage.EMPTY));
        var world = new World().nodes(1, 2, 3);
        var random = new Random(1);
        for (int step = 0; step < 100; step++) {
            switch (random.nextInt(4)) {
                case 0 -> world.create("t" + step, 1 + random.nextInt(40), 3, Map.of());
                case 1 -> world.create("one" + step, List.of(1, 2), Map.of("retention.ms", "1"));
                case 2 -> world.fence(1 + random.nextInt(3));
                default -> world.nodes(1 + random.nextInt(3));
            }
            assertThat(crc.of(world.image())).as("step %d", step).isEqualTo(ofBytes(world.image()));
        }
        assertThat(new ImageCrc().of(world.image())).isEqualTo(ofBytes(world.image()));
    }
}
