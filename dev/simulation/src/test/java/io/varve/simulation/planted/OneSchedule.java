// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.planted;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectPackage;

import java.util.ArrayList;
import java.util.List;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.MethodFilter;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs one test of the simulator, of replication, of storage or of the broker, and says why it fails. */
final class OneSchedule {
    private OneSchedule() {}

    public static void main(String[] args) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request(List.of(args[0])), listener);
        TestExecutionSummary summary = listener.getSummary();
        summary.getFailures()
                .forEach(failure -> System.out.println(failure.getException().getMessage()));
        System.exit(summary.getTestsFailedCount() > 0 ? 1 : 0);
    }

    /** Returns those of the tests that exist. */
    static List<String> existing(List<String> tests) {
        TestPlan plan = LauncherFactory.create().discover(request(tests));
        List<String> found = new ArrayList<>();
        plan.getRoots()
                .forEach(root -> plan.getDescendants(root).forEach(test -> {
                    if (test.getSource().orElse(null) instanceof MethodSource method) {
                        found.add(method.getJavaClass().getSimpleName() + "." + method.getMethodName());
                    }
                }));
        return found;
    }

    private static LauncherDiscoveryRequest request(List<String> tests) {
        String any = ".*\\.(" + String.join("|", tests).replace('.', '#') + ")";
        return LauncherDiscoveryRequestBuilder.request()
                .selectors(selectPackage("io.varve"))
                .filters(
                        ClassNameFilter.includeClassNamePatterns(any.replaceAll("#\\w+", "")),
                        MethodFilter.includeMethodNamePatterns(any))
                .build();
    }
}
