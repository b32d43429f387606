// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.check;

import io.varve.mirror.api.SourceFailure;
import io.varve.proto.v1.MirrorFinding;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A list of findings that stays readable when thousands of topics have the same one. <i>Not thread-safe.</i> */
final class Findings {
    static final int PER_REASON_MAX = 20;

    private final Map<String, List<MirrorFinding>> byReason = new LinkedHashMap<>();
    private final Map<String, Integer> counts = new LinkedHashMap<>();

    void add(String reason, String subject, String message, String nextStep) {
        if (counts.merge(reason, 1, Integer::sum) <= PER_REASON_MAX) {
            byReason.computeIfAbsent(reason, unused -> new ArrayList<>())
                    .add(MirrorFinding.newBuilder()
                            .setReason(reason)
                            .setSubject(subject)
                            .setMessage(message)
                            .setNextStep(nextStep)
                            .build());
        }
    }

    void add(String subject, SourceFailure failure) {
        add(failure.reason().name(), subject, failure.message(), "");
    }

    List<MirrorFinding> toList() {
        var all = new ArrayList<MirrorFinding>();
        byReason.forEach((reason, findings) -> {
            all.addAll(findings);
            int more = counts.getOrDefault(reason, 0) - findings.size();
            if (more > 0) {
                all.add(MirrorFinding.newBuilder()
                        .setReason(reason)
                        .setMessage("there are " + more + " more findings of this kind")
                        .build());
            }
        });
        return all;
    }
}
