// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.http.Sites;
import io.varve.node.config.FeatureSettings;
import io.varve.node.config.RawSetting;
import io.varve.node.config.SettingKey;
import io.varve.node.config.SettingValues;
import io.varve.node.config.WebOrigins;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The settings of the listeners with the protocol {@code http}. */
final class HttpApiKeys {
    private static final SettingKey<String> HOSTS = new SettingKey<>(
            "http.api.hosts",
            String::strip,
            "",
            false,
            "",
            "a list of host names, or *",
            "The host names under which an http listener answers, such as that of a load balancer. IP addresses, the"
                    + " names of containers, names under .localhost, .local and .internal, and those in the listener's"
                    + " certificate are always allowed. This keeps web pages from reaching it under their own names.");

    private static final SettingKey<String> ORIGINS = WebOrigins.key(
            "http.api.origins",
            "The origins of the web pages that may use an http listener. Requests without an origin are always"
                    + " admitted. Use * only if the listener requires authentication.");

    static final FeatureSettings SETTINGS = new FeatureSettings(
            "HTTP API",
            "Memory",
            List.of(HOSTS, ORIGINS),
            (values, storage, memory) -> new Sites(hosts(values), WebOrigins.take(values, ORIGINS)));

    private HttpApiKeys() {}

    private static List<String> hosts(SettingValues values) {
        List<String> hosts = new ArrayList<>();
        for (RawSetting given : values.takeList(HOSTS.name())) {
            String host = given.text().strip().toLowerCase(Locale.ROOT);
            if (host.matches("[\\w.-]+|\\*")) {
                hosts.add(host);
            } else if (!host.isEmpty()) {
                values.problem(
                        given,
                        "must be * or a host name without a scheme or port, but is '%s' (in %s)"
                                .formatted(given.text(), given.origin()));
            }
        }
        values.show(HOSTS.name(), String.join(",", hosts));
        return List.copyOf(hosts);
    }
}
