// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.planted;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectPackage;

import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.MethodFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs one test of the simulator, of replication, of storage or of the broker, and says why it fails. */
final class OneSchedule {
    private OneSchedule() {}

    public static void main(String[] args) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request(args[0]), listener);
        TestExecutionSummary summary = listener.getSummary();
        summary.getFailures()
                .forEach(failure -> System.out.println(failure.getException().getMessage()));
        System.exit(summary.getTestsFailedCount() > 0 ? 1 : 0);
    }

    static boolean exists(String test) {
        return LauncherFactory.create().discover(request(test)).countTestIdentifiers(found -> found.isTest()) == 1;
    }

    private static LauncherDiscoveryRequest request(String test) {
        return LauncherDiscoveryRequestBuilder.request()
                .selectors(selectPackage("io.varve"))
                .filters(
                        ClassNameFilter.includeClassNamePatterns(".*\\." + test.replaceAll("\\..*", "")),
                        MethodFilter.includeMethodNamePatterns(".*\\." + test.replace('.', '#')))
                .build();
    }
}
