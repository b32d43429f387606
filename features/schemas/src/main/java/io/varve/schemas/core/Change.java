// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewRecord;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.HashTreePSet;

/**
 * The decision of a write. Its response is valid once its records follow directly on the state that it was decided on (R5).
 *
 * @param records one batch; empty if the state is already as requested
 * @param growthBytes the heap that the change adds
 * @param summary says what changes, for the audit log
 */
public record Change<R>(R response, List<NewRecord> records, long growthBytes, String summary) {

    /** Collects the records of one change. */
    static final class Builder {
        private final RegistryState state;
        private final List<NewRecord> records = new ArrayList<>();

        Builder(RegistryState state) {
            this.state = state;
        }

        /** Refuses a value that replay would skip or read differently, because its id would be acknowledged and then reused (R8). */
        Builder put(RecordKey key, ObjectNode value) {
            String text = value.toString();
            JsonText.read(text);
            if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
                throw new FormatException("it has half of a surrogate pair, which UTF-8 cannot store");
            }
            records.add(NewRecord.newBuilder()
                    .setKeyBytes(key.bytes())
                    .setValueText(text)
                    .build());
            return this;
        }

        Builder put(Version version) {
            var json = SchemaJson.write(
                            version.describe().setSchema(version.schema()).build())
                    .put("deleted", version.isDeleted());
            if (!version.guid().equals(Version.guidOf(version.schema()))) {
                json.put("guid", version.guid().toString());
            }
            return put(RecordKey.of(version), json);
        }

        /** R8 */
        Builder putMaxId(int maxId) {
            return put(RecordKey.MAX_ID, SchemaJson.object().put("maxId", maxId));
        }

        /** Writes a tombstone for every spelling of the key (R7). */
        Builder remove(RecordKey key) {
            for (ByteString spelling :
                    state.foreignKeys().getOrDefault(key, HashTreePSet.empty()).plus(key.bytes())) {
                records.add(NewRecord.newBuilder().setKeyBytes(spelling).build());
            }
            return this;
        }

        <R> Change<R> build(R response, long growthBytes, String summary) {
            return new Change<>(response, List.copyOf(records), growthBytes, summary);
        }
    }
}
