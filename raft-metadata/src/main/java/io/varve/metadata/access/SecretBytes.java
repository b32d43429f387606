// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import java.security.MessageDigest;
import java.util.Arrays;

/** Bytes that no log, error or metric may show. The wrapper hides them from a record's {@code toString}. <i>Immutable.</i> */
public final class SecretBytes {

    public static final SecretBytes NONE = new SecretBytes(new byte[0]);

    private final byte[] bytes;

    private SecretBytes(byte[] bytes) {
        this.bytes = bytes;
    }

    public static SecretBytes of(byte[] bytes) {
        return new SecretBytes(bytes.clone());
    }

    public byte[] bytes() {
        return bytes.clone();
    }

    public int length() {
        return bytes.length;
    }

    public boolean isEmpty() {
        return bytes.length == 0;
    }

    /** Compares in constant time, so that the duration does not reveal the bytes. */
    @Override
    public boolean equals(Object other) {
        return other instanceof SecretBytes h && MessageDigest.isEqual(bytes, h.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return isEmpty() ? "(none)" : "(hidden)";
    }
}
