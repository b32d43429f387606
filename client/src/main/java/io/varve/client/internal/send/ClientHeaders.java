// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.Header;
import io.varve.client.ReadPosition;
import io.varve.record.HeaderAccess;
import io.varve.record.KeyCondition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lets a batch builder read the application's headers in place. */
enum ClientHeaders implements HeaderAccess<Header> {
    ACCESS;

    @Override
    public String key(Header header) {
        return header.key();
    }

    @Override
    public int valueLength(Header header) {
        byte[] value = header.value();
        return value == null ? -1 : value.length;
    }

    @Override
    public void copyValue(Header header, byte[] target, int at) {
        byte[] value = header.value();
        if (value != null) {
            System.arraycopy(value, 0, target, at, value.length);
        }
    }

    /** Returns the headers of a record in a conditional append. A condition that it has inherited from another record is dropped. */
    static List<Header> withCondition(List<Header> headers, @Nullable ReadPosition position) {
        List<Header> all = new ArrayList<>(headers);
        all.removeIf(header -> header.key().equals(KeyCondition.HEADER));
        if (position != null) {
            all.add(Header.of(KeyCondition.HEADER, position.toString()));
        }
        return all;
    }
}
