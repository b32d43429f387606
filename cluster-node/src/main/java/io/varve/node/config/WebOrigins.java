// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Reads a setting that lists the origins of web pages. */
public final class WebOrigins {
    private static final Pattern ORIGIN =
            Pattern.compile("[a-z][a-z0-9+.-]*://([a-z0-9._-]+|\\[[0-9a-f:.]+])(:\\d{1,5})?");

    private WebOrigins() {}

    public static SettingKey<String> key(String name, String description) {
        return new SettingKey<>(
                name, String::strip, "", false, "", "a list of SCHEME://HOST[:PORT], or *", description);
    }

    /** Returns the origins as browsers send them: in lower case, without a path or a default port. */
    public static List<String> take(SettingValues values, SettingKey<String> key) {
        List<String> origins = new ArrayList<>();
        for (RawSetting given : values.takeList(key.name())) {
            String origin = given.text()
                    .strip()
                    .toLowerCase(Locale.ROOT)
                    .replaceFirst("/$", "")
                    .replaceFirst("^(http://.*):80$|^(https://.*):443$", "$1$2");
            if (origin.equals("*") || ORIGIN.matcher(origin).matches()) {
                origins.add(origin);
            } else if (!origin.isEmpty()) {
                values.problem(
                        given,
                        "must be * or SCHEME://HOST[:PORT], as in https://app.example.com, but is '%s' (in %s)"
                                .formatted(given.text(), given.origin()));
            }
        }
        values.show(key.name(), String.join(",", origins));
        return List.copyOf(origins);
    }
}
