// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** K1: a node takes the time from its one clock. */
@Tag("slow")
class WallClockTest {
    private static final List<String> EXCEPTIONS = List.of(
            "LoopClock", // the source of the node's clock
            "DirectorySettings", // a default, which the node replaces
            "CertificateStep", // TLS checks certificates by the local clock (K10).
            "DirectoryStore", // compares the times of files
            "LogNames", // compares the times of files
            "Uptime",
            "AuditLog", // Its lines match those of the node's log.
            "TopicSurvey"); // only warns of another cluster's old transactions

    private static final DescribedPredicate<JavaAccess<?>> READS_WALL_CLOCK =
            DescribedPredicate.describe("System.currentTimeMillis, now() or a system clock", access -> {
                String owner = access.getTargetOwner().getName();
                String name = access.getTarget().getName();
                return (owner.equals("java.lang.System") && name.equals("currentTimeMillis"))
                        || (owner.startsWith("java.time.") && name.matches("now|system(UTC|DefaultZone)?"));
            });

    @Test
    void shouldReadTheSystemsWallClockNowhereInANode() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        "io.varve.cli..",
                        "io.varve.client..",
                        "io.varve.shaded..",
                        "io.varve.testkit..",
                        "io.varve.tools..",
                        "io.varve.transport..")
                .and()
                .haveNameNotMatching(".*\\.(" + String.join("|", EXCEPTIONS) + ")(\\$.*)?")
                .should()
                .accessTargetWhere(READS_WALL_CLOCK)
                .because("a wrong clock on one node must delete and refuse nothing")
                .check(ArchitectureTest.CLASSES);
    }
}
