// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.VerifyMirrorResponse;

/** Collects the result of one call. It keeps a bounded number of findings, and counts the rest. <i>Confined to one thread.</i> */
final class Findings {
    private static final int KEPT_MAX = 1_000;

    private final VerifyMirrorResponse.Builder response = VerifyMirrorResponse.newBuilder();
    private int furtherDifferences;
    private int furtherWarnings;

    void difference(String reason, String subject, String message, String nextStep) {
        if (response.getDifferencesCount() < KEPT_MAX) {
            response.addDifferences(finding(reason, subject, message, nextStep));
        } else {
            furtherDifferences++;
        }
    }

    void warning(String reason, String subject, String message) {
        if (response.getWarningsCount() < KEPT_MAX) {
            response.addWarnings(finding(reason, subject, message, ""));
        } else {
            furtherWarnings++;
        }
    }

    void countRecords(long records) {
        response.setRecords(response.getRecords() + records);
    }

    void countGroup() {
        response.setGroups(response.getGroups() + 1);
    }

    VerifyMirrorResponse build() {
        VerifyMirrorResponse.Builder all = response.clone();
        if (furtherDifferences > 0) {
            all.addDifferences(more(furtherDifferences, "differences"));
        }
        if (furtherWarnings > 0) {
            all.addWarnings(more(furtherWarnings, "warnings"));
        }
        return all.build();
    }

    private static MirrorFinding more(int count, String what) {
        return finding(
                "NOT_LISTED", "", count + " further " + what + " are not listed", "verify fewer topics with --topics");
    }

    private static MirrorFinding finding(String reason, String subject, String message, String nextStep) {
        return MirrorFinding.newBuilder()
                .setReason(reason)
                .setSubject(subject)
                .setMessage(message)
                .setNextStep(nextStep)
                .build();
    }
}
