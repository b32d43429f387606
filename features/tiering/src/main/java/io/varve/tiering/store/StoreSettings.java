// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * Where a store is, from validated node settings. Only the URL matters for a directory.
 *
 * @param url {@code s3://BUCKET}, {@code s3://BUCKET/PREFIX} or {@code file:///PATH}; the bucket or the directory must exist
 * @param endpoint null for AWS
 * @param accessKeyId null for the credentials chain of the AWS SDK
 * @param encryption the header {@code x-amz-server-side-encryption} of every write; null for none
 * @param kmsKeyId null for the default key of that encryption
 */
public record StoreSettings(
        URI url,
        @Nullable URI endpoint,
        String region,
        boolean pathStyle,
        @Nullable String accessKeyId,
        String secretAccessKey,
        @Nullable String encryption,
        @Nullable String kmsKeyId) {

    public static StoreSettings directory(URI url) {
        return new StoreSettings(url, null, "", false, null, "", null, null);
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
        return endpoint == null ? url.toString() : url + " at " + endpoint;
    }
}
