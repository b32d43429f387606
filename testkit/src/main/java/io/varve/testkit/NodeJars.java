// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The node's jars, taken out of the kit's own once for each release and kept in the user's cache. Beside them lies an archive
 * of Java's classes, which halves the time of a start. <i>Immutable.</i>
 *
 * @param main the jar that names all others
 */
record NodeJars(Path main) {
    private static final String INSIDE = "/META-INF/varve-node/";
    private static final Duration UNUSED_KEPT = Duration.ofDays(7);

    /** Always the same: Java passes over an archive whose jars have another time now. */
    private static final FileTime JARS_TIME = FileTime.from(Instant.parse("2026-01-01T00:00:00Z"));

    static synchronized NodeJars unpacked() throws IOException {
        byte[] sums;
        try (InputStream in = open("SHA256SUMS")) {
            sums = in.readAllBytes();
        }
        List<String> jars = new String(sums, UTF_8)
                .lines()
                .filter(line -> line.endsWith(".jar"))
                .map(line -> line.substring(line.lastIndexOf('/') + 1))
                .toList();
        Path cache = cache();
        Path directory = cache.resolve(UUID.nameUUIDFromBytes(sums).toString());
        Files.setLastModifiedTime(Files.createDirectories(directory), FileTime.from(Instant.now()));
        forgetUnused(cache);
        // Other processes may be at it, too; and whoever cleans caches may have taken some.
        try (FileChannel turn = FileChannel.open(
                        directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var held = turn.lock()) {
            for (String jar : jars) {
                if (!Files.exists(directory.resolve(jar))) {
                    unpack(jar, directory);
                }
            }
        }

        return new NodeJars(directory.resolve(jars.stream()
                .filter(jar -> jar.startsWith("varve-cluster-node-"))
                .findFirst()
                .orElseThrow()));
    }

    /** Where the archive for this Java is, or will be. */
    Path archive() {
        String java = System.getProperty("java.home") + Runtime.version();
        return main.resolveSibling(Integer.toHexString(java.hashCode()) + ".jsa");
    }

    private static void unpack(String jar, Path directory) throws IOException {
        Path unfinished = directory.resolve("unfinished");
        try (InputStream in = open("lib/" + jar)) {
            Files.copy(in, unfinished, StandardCopyOption.REPLACE_EXISTING);
        }
        Files.setLastModifiedTime(unfinished, JARS_TIME);
        Files.move(unfinished, directory.resolve(jar), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Never the shared temporary directory: somebody else could put jars there. */
    private static Path cache() throws IOException {
        String caches = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
        Path own = (caches.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(caches))
                .resolve("varve/testkit")
                .toAbsolutePath();
        try {
            return Files.createDirectories(own);
        } catch (IOException e) {
            throw new IOException("cannot create " + own + ": set XDG_CACHE_HOME to a writable directory", e);
        }
    }

    private static void forgetUnused(Path cache) {
        try (Stream<Path> releases = Files.list(cache)) {
            for (Path release : releases.toList()) {
                if (Files.getLastModifiedTime(release)
                        .toInstant()
                        .plus(UNUSED_KEPT)
                        .isBefore(Instant.now())) {
                    deleteTree(release);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            // Another process is at it, too.
        }
    }

    private static InputStream open(String name) throws IOException {
        InputStream in = NodeJars.class.getResourceAsStream(INSIDE + name);
        if (in == null) {
            throw new IOException(
                    "the test kit's resource " + name + " is missing: use the jar that ./mvnw package builds");
        }
        return in;
    }

    static void deleteTree(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        }
    }
}
