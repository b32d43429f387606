// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import java.util.Collection;
import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** The supported API keys with their versions and handlers. The table is filled at start-up and only read afterwards. */
public final class Apis {
    /**
     * @param oldest the lowest advertised version; {@code newest} is the highest
     * @param handler receives requests of the key's request class
     */
    public record Api(ApiKeys key, short oldest, short newest, Handler<ApiMessage> handler) {
        boolean serves(short version) {
            return version >= oldest && version <= newest && key.isVersionSupported(version);
        }
    }

    private final Map<ApiKeys, Api> byKey = new EnumMap<>(ApiKeys.class);

    @SuppressWarnings("unchecked") // a key's requests are all of one class
    public <Q extends ApiMessage> Apis serve(ApiKeys key, int oldest, int newest, Handler<Q> handler) {
        byKey.put(key, new Api(key, (short) oldest, (short) newest, Throttling.around(key, (Handler<ApiMessage>)
                handler)));
        return this;
    }

    public Collection<Api> all() {
        return byKey.values();
    }

    @Nullable
    Api find(short id) {
        return ApiKeys.hasId(id) ? byKey.get(ApiKeys.forId(id)) : null;
    }
}
