// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.planted;

import com.github.difflib.patch.PatchFailedException;
import io.varve.simulation.run.SimMain;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The program behind {@code dev/planted-bugs}. */
@Command(
        name = "dev/planted-bugs",
        description = {
            "Plants bugs, one at a time, in copies of the sources, and has the simulator look for each: by chance, or by a schedule, which is a test.",
            "Says who found it, and by which invariant. A seed that fails without the bug as well does not count."
        },
        footer = {
            "",
            "Exit status: 0 if all were found, 1 if not, 2 if a patch no longer applies or compiles.",
            "The bugs are in dev/simulation/src/test/resources/planted."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
final class PlantedBugs implements Callable<Integer> {
    private static final Pattern FAILED = Pattern.compile(
            "(?m)^FAILED: seed (?<seed>\\d+), step \\d+, (?<invariant>\\w+)\n +(?:\\k<invariant>:? )?(?<text>.*)$");
    private static final Pattern SENTENCE = Pattern.compile("(?m)^.*\\b[ILMOPQTX]\\d+\\b.*$");
    private static final String ROW = "%-42s %-10s %.170s%n";

    @Parameters(
            paramLabel = "SEEDS|BUG",
            description = "how many seeds at most for each, 1000 if nothing is said; and which bugs, or all")
    private List<String> words = List.of();

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "seeds at a time; which of them is the first to find it is up to chance then")
    private int threads = 1;

    private long seeds = 1000;

    private record Found(String by, String violated) {}

    /** What a process of the simulator said, and whether it was content. */
    private record Said(boolean isOk, String text) {}

    public static void main(String[] args) {
        System.exit(new CommandLine(new PlantedBugs()).execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Set<String> wanted = new TreeSet<>();
        for (String word : words) {
            if (word.matches("\\d+")) {
                seeds = Long.parseLong(word);
            } else {
                wanted.add(word);
            }
        }
        List<PlantedBug> bugs = PlantedBug.all().stream()
                .filter(bug -> wanted.isEmpty() || wanted.contains(bug.name()))
                .toList();
        if (bugs.size() < wanted.size()) {
            System.err.println("error: not all of these are bugs: " + wanted);
            return 2;
        }
        int status = 0;
        System.out.printf(ROW, "BUG", "FOUND BY", "FIRST TO BE VIOLATED");
        for (PlantedBug bug : bugs) {
            System.err.println("looking for " + bug + " ...");
            Path classes = Files.createTempDirectory("planted-bug-");
            try {
                bug.plant(classes);
                Found found = search(bug.finder(), classes);
                if (found == null) {
                    System.out.printf(ROW, bug, "NOBODY", "");
                    status = Math.max(status, 1);
                } else {
                    System.out.printf(ROW, bug, found.by(), found.violated());
                }
            } catch (PatchFailedException | IllegalStateException e) {
                System.err.println(e.getMessage());
                System.out.printf(ROW, bug, "-", "the patch no longer applies, or does not compile");
                status = 2;
            } finally {
                delete(classes);
            }
        }
        return status;
    }

    /** Null if nobody notices. */
    private @Nullable Found search(PlantedBug.Finder finder, Path planted) throws IOException, InterruptedException {
        if (finder instanceof PlantedBug.Finder.Seeds chance) {
            return bySeeds(chance, planted);
        }
        String test = ((PlantedBug.Finder.Schedule) finder).test();
        Said said = run(planted, OneSchedule.class, List.of(test));
        if (said.isOk()) {
            return null;
        }
        Matcher sentence = SENTENCE.matcher(said.text());
        if (sentence.find()) {
            return new Found("schedule", sentence.group());
        }
        Said unchanged = run(null, OneSchedule.class, List.of(test));
        if (!unchanged.isOk()) {
            System.err.print(test + " fails without the bug too, and does not count:\n" + unchanged.text());
            return null;
        }
        return new Found("schedule", test + ": " + said.text().strip().replaceAll("\\s+", " "));
    }

    private @Nullable Found bySeeds(PlantedBug.Finder.Seeds chance, Path planted)
            throws IOException, InterruptedException {
        List<String> options = new ArrayList<>(chance.options());
        if (!options.contains("--transactions")) {
            options.add("--no-transactions");
        }
        if (!options.contains("--queues")) {
            options.add("--no-queues");
        }
        long end = chance.first() + seeds;
        long next = chance.first();
        while (next < end) {
            Said said =
                    run(planted, SimMain.class, options, "--from", next, "--seeds", end - next, "--threads", threads);
            Matcher failed = FAILED.matcher(said.text());
            if (!failed.find()) {
                System.err.print(said.isOk() ? "" : said.text());
                return null;
            }
            String seed = failed.group("seed");
            if (run(null, SimMain.class, options, "--seed", seed).isOk()) {
                return new Found("seed " + seed, failed.group("invariant") + ": " + failed.group("text"));
            }
            System.err.println("seed " + seed + " fails without it, too, and does not count");
            next = Long.parseLong(seed) + 1;
        }
        return null;
    }

    /** In a process of its own, with the options of this one. */
    private static Said run(@Nullable Path planted, Class<?> program, List<String> options, Object... more)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        String classPath = System.getProperty("java.class.path");
        command.addAll(List.of("-cp", planted == null ? classPath : planted + File.pathSeparator + classPath));
        command.add(program.getName());
        command.addAll(options);
        Stream.of(more).map(Object::toString).forEach(command::add);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Said(process.waitFor() == 0, text);
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
