// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import java.util.Objects;
import java.util.Optional;

/** How to come into one cluster. Names of files, never a password; empty for what it does not have. <i>Immutable.</i> */
public record Profile(String bootstrap, String ca, String user, String passwordFile, String cert, String key) {

    public static final Profile NONE = new Profile("", "", "", "", "", "");

    /** A file that was written by hand may leave some out. */
    public Profile {
        bootstrap = Objects.requireNonNullElse(bootstrap, "");
        ca = Objects.requireNonNullElse(ca, "");
        user = Objects.requireNonNullElse(user, "");
        passwordFile = Objects.requireNonNullElse(passwordFile, "");
        cert = Objects.requireNonNullElse(cert, "");
        key = Objects.requireNonNullElse(key, "");
    }

    public static Optional<String> given(String field) {
        return Optional.of(field).filter(text -> !text.isEmpty());
    }
}
