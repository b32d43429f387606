// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import io.varve.cli.CommandFailure;
import io.varve.cli.Table;
import io.varve.proto.v1.GetSchemaVersionRequest;
import io.varve.proto.v1.SchemaReference;
import io.varve.proto.v1.SchemaVersion;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * {@code SUBJECT[:VERSION]}. A subject may contain colons, so only a number or {@code latest} counts as a version. Immutable.
 *
 * @param version 0 for the latest, as in requests
 */
public record VersionName(String subject, int version) {
    private static final Pattern VERSIONED = Pattern.compile("(?is)(.*):(-?\\d+|latest)");

    public static VersionName parse(String text) {
        Matcher parts = VERSIONED.matcher(text);
        return parts.matches() ? new VersionName(parts.group(1), number(parts.group(2))) : new VersionName(text, 0);
    }

    static VersionName of(SchemaVersion version) {
        return new VersionName(version.getSubject(), version.getVersion());
    }

    static VersionName of(SchemaReference reference) {
        return new VersionName(reference.getSubject(), reference.getVersion());
    }

    static int number(String text) {
        if (text.equalsIgnoreCase("latest")) {
            return 0;
        }
        if (!text.matches("0*[1-9]\\d{0,9}") || Long.parseLong(text) > Integer.MAX_VALUE) {
            throw CommandFailure.usage("'" + text + "' is not a version", "use a number from 1, or latest");
        }
        return Integer.parseInt(text);
    }

    GetSchemaVersionRequest.Builder request() {
        return GetSchemaVersionRequest.newBuilder().setSubject(subject).setVersion(version);
    }

    /** Returns the name, escaped for a terminal. */
    @Override
    public String toString() {
        return Table.printable(subject) + ":" + (version == 0 ? "latest" : version);
    }
}
