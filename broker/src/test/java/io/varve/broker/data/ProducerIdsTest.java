// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.ProducerIdsRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ProducerIdsTest {
    private static final UUID FIRST = new UUID(1, 1);

    private final List<Long> retired = new ArrayList<>();
    private final ProducerIds deleted =
            new ProducerIds(CompletableFuture::new, retired::add, _ -> CompletableFuture.completedFuture(null));
    private MetadataImage image = MetadataImage.EMPTY;

    @Test
    void shouldKnowOnlyProducersThatAreOlderThanTheDeletion() {
        apply(topic(FIRST, "orders"), topic(new UUID(1, 2), "other"), new ProducerIdsRecord(1000));
        assertThat(deleted.wasDeletedAfter("orders", 0)).isFalse();

        apply(new TopicRemovedRecord(FIRST));
        apply(topic(new UUID(1, 3), "orders"), new ProducerIdsRecord(2000));

        assertThat(deleted.wasDeletedAfter("orders", 999)).isTrue();
        assertThat(deleted.wasDeletedAfter("orders", 1000)).isFalse();
        assertThat(deleted.wasDeletedAfter("other", 999)).isFalse();
        assertThat(retired).containsExactly(1000L);
    }

    @Test
    void shouldTakeProducersOfAGapInTheMetadataForNew() {
        apply(topic(FIRST, "orders"), new ProducerIdsRecord(1000));

        deleted.onImageReset(
                MetadataImage.EMPTY.plus(topic(new UUID(1, 2), "orders")).plus(new ProducerIdsRecord(5000)));

        assertThat(deleted.wasDeletedAfter("orders", 999)).isTrue();
        assertThat(deleted.wasDeletedAfter("orders", 1000)).isFalse();
    }

    @Test
    void shouldForgetTheOldestDeletionAtItsLimit() {
        apply(new ProducerIdsRecord(1000));
        for (int i = 0; i <= ProducerIds.NAMES_MAX; i++) {
            apply(topic(FIRST, "topic-" + i));
            apply(new TopicRemovedRecord(FIRST));
        }

        assertThat(deleted.wasDeletedAfter("topic-0", 1)).isFalse();
        assertThat(deleted.wasDeletedAfter("topic-1", 1)).isTrue();
    }

    private static MetadataRecord topic(UUID id, String name) {
        return new MetadataRecord.TopicRecord(id, name, new TreeMap<>(), Durability.FLUSHED);
    }

    private void apply(MetadataRecord... records) {
        MetadataDelta delta = new MetadataDelta(image.index() + 1, 1, image.index(), List.of(records));
        image = image.plus(delta);
        deleted.onApplied(delta.index(), 1, delta, image);
    }
}
