// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import java.util.List;

/**
 * A change of a node's metadata. <i>Immutable.</i>
 *
 * @param deltas the deltas since the previous update, oldest first; empty after a reset
 * @param image the newest image, whose index never decreases
 * @param reset whether a full image arrived, so that the intermediate changes are unknown
 */
public record MetadataUpdate(List<MetadataDelta> deltas, MetadataImage image, boolean reset) {

    public MetadataUpdate {
        deltas = List.copyOf(deltas);
    }

    public static MetadataUpdate of(MetadataDelta delta, MetadataImage image) {
        return new MetadataUpdate(List.of(delta), image, false);
    }

    public static MetadataUpdate reset(MetadataImage image) {
        return new MetadataUpdate(List.of(), image, true);
    }
}
