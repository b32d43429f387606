// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.UUID;

/**
 * The cluster and the node that a storage directory belongs to. It is written when the directory is formatted, and never changes.
 *
 * <p><i>Immutable.</i>
 */
public record DirectoryIdentity(UUID clusterId, int nodeId, UUID directoryId, int formatVersion) {
    /** The format version that this release writes, which is also the newest that it reads. */
    public static final int FORMAT_VERSION = 1;

    public DirectoryIdentity {
        if (nodeId < 1) {
            throw new IllegalArgumentException("node id " + nodeId + " is not positive");
        }
    }

    /** Returns the text form of an id: its 16 bytes in URL-safe base64, which are 22 characters. */
    public static String idText(UUID id) {
        byte[] bytes = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** Parses the result of {@link #idText}, and throws {@link IllegalArgumentException} for any other text. */
    public static UUID parseId(String text) {
        byte[] bytes = Base64.getUrlDecoder().decode(text);
        if (bytes.length != 2 * Long.BYTES) {
            throw new IllegalArgumentException("\"" + text + "\" is not a valid id");
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return new UUID(buffer.getLong(), buffer.getLong());
    }
}
