// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import io.varve.proto.v1.MirrorFinding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/** A list of findings that stays bounded whatever the source has, because it only counts those beyond a limit. <i>Not thread-safe.</i> */
public final class Findings {
    public static final int PER_REASON_MAX = 20;
    private static final int ALL_MAX = 1_000;

    private final boolean isPerReason;
    private final BiFunction<String, Integer, MirrorFinding> rest;
    private final Map<String, List<MirrorFinding>> kept = new LinkedHashMap<>();
    private final Map<String, Integer> omitted = new HashMap<>();

    private Findings(boolean isPerReason, BiFunction<String, Integer, MirrorFinding> rest) {
        this.isPerReason = isPerReason;
        this.rest = rest;
    }

    /** Keeps a few of each reason, so that the list stays readable when thousands of topics have the same finding. */
    public static Findings perReason() {
        return new Findings(
                true, (reason, count) -> of(reason, "", "there are " + count + " more findings of this kind", ""));
    }

    /** Keeps the first thousand. The arguments describe the others. */
    public static Findings first(String what, String nextStep) {
        return new Findings(
                false, (all, count) -> of("NOT_LISTED", "", count + " further " + what + " are not listed", nextStep));
    }

    public static List<MirrorFinding> bounded(List<MirrorFinding> findings) {
        Findings first = first("findings", "");
        findings.forEach(first::add);
        return first.toList();
    }

    public static MirrorFinding of(String reason, String subject, String message, String nextStep) {
        return MirrorFinding.newBuilder()
                .setReason(reason)
                .setSubject(subject)
                .setMessage(message)
                .setNextStep(nextStep)
                .build();
    }

    public void add(MirrorFinding finding) {
        String key = isPerReason ? finding.getReason() : "";
        List<MirrorFinding> same = kept.computeIfAbsent(key, unused -> new ArrayList<>());
        if (same.size() < (isPerReason ? PER_REASON_MAX : ALL_MAX)) {
            same.add(finding);
        } else {
            omitted.merge(key, 1, Integer::sum);
        }
    }

    public void add(String reason, String subject, String message, String nextStep) {
        add(of(reason, subject, message, nextStep));
    }

    public void add(String subject, SourceFailure failure) {
        add(failure.reason().name(), subject, failure.message(), "");
    }

    public List<MirrorFinding> toList() {
        var all = new ArrayList<MirrorFinding>();
        kept.forEach((key, findings) -> {
            all.addAll(findings);
            if (omitted.containsKey(key)) {
                all.add(rest.apply(key, omitted.get(key)));
            }
        });
        return all;
    }
}
