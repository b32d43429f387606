// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;

/** Lets a {@link BatchBuilder} read headers of the caller's own type, so that they need no conversion for each record. */
public interface HeaderAccess<H> {
    HeaderAccess<RecordHeader> RECORD_HEADERS = new HeaderAccess<>() {
        @Override
        public String key(RecordHeader header) {
            return header.key();
        }

        @Override
        public int valueLength(RecordHeader header) {
            ByteBuffer value = header.value();
            return value == null ? -1 : value.remaining();
        }

        @Override
        public void copyValue(RecordHeader header, byte[] target, int at) {
            ByteBuffer value = header.value();
            if (value != null) {
                value.get(value.position(), target, at, value.remaining());
            }
        }
    };

    String key(H header);

    /** Returns -1 for a null value. */
    int valueLength(H header);

    /** Copies nothing for a null value. */
    void copyValue(H header, byte[] target, int at);
}
