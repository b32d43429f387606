// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.errors.UnsupportedVersionException;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LibrariesTest {
    private static final Map<String, String> GOOD = Map.of(
            "grpc-api", "1.83.0",
            "grpc-core", "1.83.0",
            "grpc-netty", "1.100.1",
            "grpc-protobuf", "1.83.0",
            "grpc-stub", "1.83.0",
            "netty-buffer", "4.2.15.Final",
            "netty-codec-http2", "4.2.0.Final",
            "netty-common", "5.0",
            "netty-transport", "", // The version of a repackaged library is unknown.
            "protobuf-java", "5.0.0");

    @Test
    void shouldAcceptTheBuildsVersionsAndNewerOnes() {
        assertThatCode(Libraries::check).doesNotThrowAnyException();
        assertThatCode(() -> Libraries.check(GOOD)).doesNotThrowAnyException();
    }

    @Test
    void shouldNameEachLibraryThatIsTooOldOrMissingAndTheVersionNeeded() {
        Map<String, String> found = new HashMap<>(GOOD);
        found.put("netty-common", "4.1.110.Final");
        found.put("protobuf-java", "3");
        found.remove("grpc-stub");
        assertThatThrownBy(() -> Libraries.check(found))
                .isInstanceOf(UnsupportedVersionException.class)
                .hasMessageContaining("netty-common is 4.1.110.Final, but at least 4.2.0 is required")
                .hasMessageContaining("protobuf-java is 3, but at least 4.")
                .hasMessageContaining("grpc-stub is missing")
                .hasMessageNotContaining("netty-transport");
    }

    /** In a fat jar, the application's manifest applies to every package. */
    @Test
    @Tag("slow")
    void shouldNotTakeAnApplicationsVersionForThatOfLibrariesPackedWithIt(@TempDir Path directory) throws Exception {
        Path packed = directory.resolve("application.jar");
        List<URL> classPath = new ArrayList<>(List.of(packed.toUri().toURL()));
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.IMPLEMENTATION_VERSION, "1.0.0");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(packed), manifest)) {
            Set<String> written = new HashSet<>();
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
                if (entry.matches(".*/(grpc|netty)-[^/]*[.]jar")) {
                    copyClasses(entry, out, written);
                } else {
                    classPath.add(Path.of(entry).toUri().toURL());
                }
            }
        }
        try (URLClassLoader application =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class<?> there = application.loadClass(Libraries.class.getName());
            assertThat(application
                            .loadClass("io.grpc.ManagedChannel")
                            .getPackage()
                            .getImplementationVersion())
                    .isEqualTo("1.0.0");
            there.getMethod("check").invoke(null);
        }
    }

    private static void copyClasses(String jar, JarOutputStream out, Set<String> written) throws IOException {
        try (JarFile from = new JarFile(jar)) {
            for (JarEntry entry : Collections.list(from.entries())) {
                if (entry.getName().endsWith(".class") && written.add(entry.getName())) {
                    out.putNextEntry(new JarEntry(entry.getName()));
                    from.getInputStream(entry).transferTo(out);
                }
            }
        }
    }
}
