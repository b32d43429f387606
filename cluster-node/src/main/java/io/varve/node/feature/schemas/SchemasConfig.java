// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.schemas;

import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import io.varve.transport.http.AllowedHosts;
import java.util.List;

/** The settings of the schema registry's listeners. <i>Immutable.</i> */
public record SchemasConfig(AllowedHosts hosts) {
    private static final SettingKey<AllowedHosts> HOSTS = SettingKey.choice(
            "schema.registry.hosts",
            AllowedHosts.ANY,
            AllowedHosts.class,
            "The Host headers that a schema-registry listener without TLS and authentication answers, which keeps web"
                    + " pages from reading it. LOCAL allows IP addresses, the names of containers, and names under"
                    + " .localhost, .local and .internal. Set it in a container whose port is published. On a"
                    + " loopback address, a listener always uses LOOPBACK.");

    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "Schema registry",
            "Memory",
            List.of(HOSTS),
            (values, storage, memory) -> new SchemasConfig(values.take(HOSTS)));
}
