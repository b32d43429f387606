// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import com.google.common.hash.Hashing;
import io.varve.proto.v1.MirrorFinding;
import java.nio.charset.StandardCharsets;

/** How a link identifies the items that it has copied, and reports those that the source lacks (X27). */
public final class Provenance {
    /** The reason for an item that the link copied. */
    public static final String REMOVED = "REMOVED_ON_SOURCE";

    private Provenance() {}

    /** The result is stored in the metadata, so the function must not change. */
    public static long hash(String key) {
        return Hashing.sha256().hashString(key, StandardCharsets.UTF_8).asLong();
    }

    public static MirrorFinding removed(String subject, String item, String nextStep) {
        return Findings.of(REMOVED, subject, item + " was copied, but the source no longer has it", nextStep);
    }

    public static MirrorFinding onlyHere(String subject, String item) {
        return Findings.of("ONLY_HERE", subject, item + " exists here, but not on the source", "");
    }
}
