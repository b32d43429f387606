// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.HealthReason.Severity;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the manual's tables of health reasons from the constants of {@link HealthReason} and their comments. */
class HealthReferenceTest {
    private static final String SOURCE = GeneratedPage.read("proto/src/main/java/io/varve/proto/HealthReason.java");
    private static final Pattern SECTION = Pattern.compile("(?s)// (docs/\\S+)\n(.*?)(?=\n    // docs/|\n    /[*][*])");
    private static final Pattern ROW = Pattern.compile("(?m)((?:^    // .*\n)+)((?:^    (?!//).*\n)+)");
    private static final Pattern CONSTANT = Pattern.compile("(?m)^    ([A-Z_]+)[(]");

    private record Row(List<HealthReason> reasons, String text) {
        Severity severity() {
            assertThat(reasons)
                    .extracting(HealthReason::severity)
                    .as("the severities of %s", reasons)
                    .containsOnly(reasons.getFirst().severity());
            return reasons.getFirst().severity();
        }

        String markdown(boolean withSeverity) {
            String names = quoted(reasons.stream().map(Enum::name));
            String alerts = quoted(reasons.stream().flatMap(reason -> reason.alerts().stream()));
            String label = switch (severity()) {
                case PROBLEM, LOCAL -> "problem";
                case TOLERATED -> "tolerated";
                case NOTICE -> "notice";
            };
            return "| " + names + (alerts.isEmpty() ? "" : " (" + alerts + ")") + (withSeverity ? " | " + label : "")
                    + " | " + text + " |\n";
        }

        private static String quoted(Stream<String> names) {
            return names.distinct().map(name -> "`" + name + "`").collect(joining(", "));
        }
    }

    @Test
    void shouldListEveryReasonWithItsSeverityAlertsAndRemedy() {
        assertThat(rows(SOURCE)).flatExtracting(Row::reasons).containsExactly(HealthReason.values());
        assertThat(SECTION.matcher(SOURCE).results()).isNotEmpty().allSatisfy(section -> {
            List<Row> rows = rows(section.group(2));
            boolean isMixed = rows.stream().map(Row::severity).distinct().count() > 1;
            String head = isMixed
                    ? "| reason | severity | meaning and remedy |\n|---|---|---|\n"
                    : "| reason | meaning and remedy |\n|---|---|\n";
            GeneratedPage.checkTable(
                    section.group(1),
                    rows.stream().map(row -> row.markdown(isMixed)).collect(joining("", head, "")));
        });
    }

    @Test
    void shouldNameOnlyAlertsThatExist() {
        String rules = GeneratedPage.read("deploy/prometheus/alarms.yaml");

        assertThat(HealthReason.values())
                .flatExtracting(HealthReason::alerts)
                .allSatisfy(alert -> assertThat(rules).contains("alert: " + alert + "\n"));
    }

    @Test
    void shouldTakeAnUnknownReasonForAProblemThatARestartWaitsFor() {
        var unknown =
                ClusterProblem.newBuilder().setReason("OF_A_LATER_RELEASE").build();

        assertThat(HealthReason.severityOf(unknown)).isEqualTo(Severity.PROBLEM);
    }

    private static List<Row> rows(String source) {
        return ROW.matcher(source)
                .results()
                .map(row -> new Row(
                        CONSTANT.matcher(row.group(2))
                                .results()
                                .map(name -> HealthReason.valueOf(name.group(1)))
                                .toList(),
                        GeneratedPage.cell(row.group(1).replace("    // ", ""))))
                .toList();
    }
}
