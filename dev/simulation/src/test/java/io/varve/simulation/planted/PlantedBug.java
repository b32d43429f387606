// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.planted;

import com.github.difflib.patch.PatchFailedException;
import com.github.difflib.unifieddiff.UnifiedDiffFile;
import com.github.difflib.unifieddiff.UnifiedDiffReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/** A mistake that production code could contain: a patch, below a header that says what is wrong and who notices (docs/internals/planted-bugs.md). */
record PlantedBug(String name, Finder finder, List<UnifiedDiffFile> changes) {
    private static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize(); // tests run in their module
    private static final Path PATCHES = REPOSITORY.resolve("dev/simulation/src/test/resources/planted");
    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();
    private static final StandardJavaFileManager FILES = COMPILER.getStandardFileManager(null, null, null);
    private static final Pattern HEADER =
            Pattern.compile("Bug: .+\nRule: .+\nFound by: (?:schedule, (?<test>\\w+\\.\\w+)"
                    + "|seeds, from (?<first>\\d+)(?:, with (?<options>.+))?)\n\n");

    /** Who notices. */
    sealed interface Finder {
        /** Chance, from that seed on. */
        record Seeds(long first, List<String> options) implements Finder {}

        /** @param test a class and its method */
        record Schedule(String test) implements Finder {}
    }

    static List<PlantedBug> all() throws IOException {
        List<PlantedBug> all = new ArrayList<>();
        try (Stream<Path> patches = Files.list(PATCHES)) {
            for (Path patch : patches.sorted().toList()) {
                all.add(read(patch));
            }
        }
        return all;
    }

    private static PlantedBug read(Path patch) throws IOException {
        String text = Files.readString(patch);
        Matcher header = HEADER.matcher(text);
        if (!header.lookingAt()) {
            throw new IllegalArgumentException(patch + " does not begin with its Bug, Rule and Found by");
        }
        String test = header.group("test");
        String options = header.group("options");
        byte[] diff = text.substring(header.end()).getBytes(StandardCharsets.UTF_8);
        return new PlantedBug(
                patch.getFileName().toString().replace(".patch", ""),
                test != null
                        ? new Finder.Schedule(test)
                        : new Finder.Seeds(
                                Long.parseLong(header.group("first")),
                                options == null ? List.of() : List.of(options.split(" ", -1))),
                UnifiedDiffReader.parseUnifiedDiff(new ByteArrayInputStream(diff))
                        .getFiles());
    }

    /** Returns the patched text of each file that the bug changes. */
    Map<Path, String> patchedSources() throws IOException, PatchFailedException {
        Map<Path, String> sources = new TreeMap<>();
        for (UnifiedDiffFile change : changes) {
            Path file = REPOSITORY.resolve(change.getToFile());
            sources.put(file, String.join("\n", change.getPatch().applyFuzzy(Files.readAllLines(file), 1)));
        }
        return sources;
    }

    /** Compiles the patched sources. First on the class path, these classes replace the original ones. */
    void plant(Path classes) throws IOException, PatchFailedException {
        List<JavaFileObject> sources = new ArrayList<>();
        for (Map.Entry<Path, String> source : patchedSources().entrySet()) {
            sources.add(new SimpleJavaFileObject(source.getKey().toUri(), JavaFileObject.Kind.SOURCE) {
                @Override
                public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                    return source.getValue();
                }
            });
        }
        StringWriter said = new StringWriter();
        FILES.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
        if (!COMPILER.getTask(said, FILES, null, List.of("-nowarn", "-proc:none"), null, sources)
                .call()) {
            throw new IllegalStateException(said.toString());
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
