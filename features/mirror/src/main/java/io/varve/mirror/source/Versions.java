// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;

/** The request versions that one broker supports. <i>Immutable.</i> */
final class Versions {
    static final int NONE = -1;

    /** What a connection may send before it has asked. */
    static final Versions INITIAL = new Versions(new ApiVersionsResponseData());

    private final Map<ApiKeys, ApiVersion> byKey = new EnumMap<>(ApiKeys.class);

    Versions(ApiVersionsResponseData response) {
        for (ApiVersion range : response.apiKeys()) {
            if (ApiKeys.hasId(range.apiKey())) {
                byKey.put(ApiKeys.forId(range.apiKey()), range);
            }
        }
    }

    /** Returns the newest version that both sides support, or {@link #NONE}. */
    int choose(Request.Api<?> api) {
        if (api.key() == ApiKeys.API_VERSIONS) {
            return 0;
        }
        ApiVersion range = byKey.get(api.key());
        if (range == null) {
            return NONE;
        }
        int version = Math.min(api.newest(), range.maxVersion());
        return version >= Math.max(api.oldest(), range.minVersion()) ? version : NONE;
    }
}
