// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record header. The value array is not copied, so the caller must not modify it afterwards.
 *
 * @param key the header's name, which must not be null; a record may have several headers with the same name
 * @param value the header's value, which may be null
 */
public record Header(String key, byte @Nullable [] value) {
    public Header {
        Objects.requireNonNull(key, "header key");
    }

    /** Creates a header whose value is the UTF-8 encoding of a string. */
    public static Header of(String key, String value) {
        return new Header(key, value.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Header that && key.equals(that.key) && Arrays.equals(value, that.value);
    }

    @Override
    public int hashCode() {
        return 31 * key.hashCode() + Arrays.hashCode(value);
    }

    @Override
    public String toString() {
        return key + "=" + (value == null ? "null" : new String(value, StandardCharsets.UTF_8));
    }
}
