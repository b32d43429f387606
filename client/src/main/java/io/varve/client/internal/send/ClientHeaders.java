// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.Header;
import io.varve.record.HeaderAccess;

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
}
