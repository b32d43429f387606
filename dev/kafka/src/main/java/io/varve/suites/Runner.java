// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs the test methods that its input names, one {@code CLASS#METHOD} in each line, followed by the cluster configs that Varve needs for it. For each case of a method, it prints the case's number, then
 * {@code passed}, {@code failed} or {@code skipped}, and the cause, separated by tabs. A line with {@code done} and its thread count follows.
 */
final class Runner implements TestExecutionListener {
    private static final long CASE_TIMEOUT_SECONDS = 180;

    private final HostProcess host;
    private final PrintStream verdicts;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
    private @Nullable ScheduledFuture<?> timeout;
    private String method = "";
    private Map<String, String> clusterConfigs = Map.of();
    private int cases;

    private Runner(HostProcess host, PrintStream verdicts) {
        this.host = host;
        this.verdicts = verdicts;
    }

    /** The arguments are the command of the {@link Host}. */
    public static void main(String[] arguments) throws Exception {
        var runner = new Runner(new HostProcess(List.of(arguments)), System.out);
        System.setOut(System.err);
        Messages.capVersions();
        if (runner.host.isVarve) {
            Messages.shiftNumbers();
        }
        EmbeddedClusters.replace();
        Launcher launcher = LauncherFactory.create();
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            runner.run(launcher, List.of(line.split(" ")));
        }
        Runtime.getRuntime().halt(0);
    }

    private void run(Launcher launcher, List<String> words) throws ClassNotFoundException {
        method = words.get(0);
        clusterConfigs =
                words.stream().skip(1).map(word -> word.split("=", 2)).collect(toMap(pair -> pair[0], pair -> pair[1]));
        cases = 0;
        String[] parts = method.split("#", 2);
        var request = LauncherDiscoveryRequestBuilder.request()
                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true");
        for (Method found : Catalog.methods(parts[0])) {
            if (found.getName().equals(parts[1])) {
                request.selectors(DiscoverySelectors.selectMethod(Class.forName(parts[0]), found));
            }
        }
        launcher.execute(request.build(), this);
        verdicts.println("done\t" + Thread.getAllStackTraces().size());
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.isTest()) {
            Case.begin(host, method + "[" + ++cases + "]", clusterConfigs);
            timeout = timer.scheduleWithFixedDelay(
                    Thread.currentThread()::interrupt, CASE_TIMEOUT_SECONDS, 5, TimeUnit.SECONDS);
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        if (!reason.equals(EmbeddedClusters.DUPLICATE)) {
            report(++cases, "skipped", "is disabled");
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        result.getThrowable().ifPresent(Throwable::printStackTrace);
        String failure = result.getThrowable().map(Throwable::toString).orElse("");
        if (!test.isTest()) {
            if (!failure.isEmpty()) {
                report(++cases, "skipped", "cannot be set up: " + failure);
            }
            return;
        }
        Optional.ofNullable(timeout).ifPresent(pending -> pending.cancel(false));
        boolean unused = Thread.interrupted();
        Optional<String> reasonToSkip = Case.current().end();
        boolean needsOlderBroker = result.getThrowable().orElse(null) instanceof NoSuchMethodError
                && failure.contains(" kafka."); // The clients' suite is compiled against an older release.
        if (reasonToSkip.isPresent() || needsOlderBroker || result.getStatus() == TestExecutionResult.Status.ABORTED) {
            report(cases, "skipped", reasonToSkip.orElse(failure));
        } else {
            report(cases, failure.isEmpty() ? "passed" : "failed", failure);
        }
    }

    private void report(int number, String verdict, String cause) {
        verdicts.println(number + "\t" + verdict + "\t" + cause.replaceAll("\\s+", " "));
    }
}
