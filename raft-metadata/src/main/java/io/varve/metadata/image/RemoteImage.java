// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.RemoteStoreRecord;
import io.varve.metadata.image.MetadataRecord.RemovedPrefixRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * What the metadata knows about the remote store, apart from the prefixes that topics use. <i>Immutable.</i>
 *
 * @param storeId present exactly while a topic uses a prefix or a removed prefix waits for its purge (O1)
 */
public record RemoteImage(Optional<UUID> storeId, PSortedMap<RemotePrefix, RemovedPrefix> removed) {

    static final RemoteImage EMPTY = new RemoteImage(Optional.empty(), TreePMap.empty());

    List<MetadataRecord> records() {
        var records = new ArrayList<MetadataRecord>();
        storeId.ifPresent(id -> records.add(new RemoteStoreRecord(storeId)));
        removed.values().forEach(prefix -> records.add(new RemovedPrefixRecord(prefix)));
        return records;
    }
}
