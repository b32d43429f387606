// SPDX-License-Identifier: Apache-2.0
package io.varve.it.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Finds accidental changes to the API of the client, the test kit and the starter. The file holds the API of the latest release, without the members that
 * were removed on purpose since then. When a release is cut, {@code -Dupdate-released-api} adds what is new to it. An interface may gain an abstract method.
 */
@Tag("slow")
public class ReleasedApiTest {
    private static final Path RELEASED = Path.of("src/test/resources/released-api.txt");

    @Test
    void shouldKeepTheReleasedApi() throws IOException {
        SortedSet<String> current = ApiSignatures.of(new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .withImportOption(
                                location -> !location.contains("/internal/") && !location.contains("/autoconfigure/"))
                        .importPackages(
                                "io.varve.client", "io.varve.testkit", "io.varve.testcontainers", "io.varve.spring")
                        .stream()
                        .<Class<?>>map(JavaClass::reflect)
                        .toList());

        assertThat(ApiSignatures.breaks(new TreeSet<>(Files.readAllLines(RELEASED)), current))
                .as(
                        "changes that break released programs; if users gain from one, give its upgrade step in the changelog, and update released-api.txt")
                .isEmpty();
        if (System.getProperty("update-released-api") != null) {
            Files.write(RELEASED, current);
        }
    }

    public interface Released {
        int size();
    }

    public interface WithAbstractMethod {
        int size();

        void clear();
    }

    public interface WithOtherResult {
        long size();
    }

    public interface WithCheckedException {
        int size() throws IOException;
    }

    @Test
    void shouldAllowAnAddedMethod() {
        assertThat(breaksOf(WithAbstractMethod.class)).isEmpty();
    }

    @Test
    void shouldFindAChangedSignature() {
        assertThat(List.of(breaksOf(WithOtherResult.class), breaksOf(WithCheckedException.class)))
                .containsOnly(List.of("removed or changed: Type: public int size()"));
    }

    private static List<String> breaksOf(Class<?> changed) {
        return ApiSignatures.breaks(signatures(Released.class), signatures(changed));
    }

    private static Set<String> signatures(Class<?> type) {
        return ApiSignatures.of(List.of(type)).stream()
                .map(line -> line.replace(type.getName(), "Type"))
                .collect(Collectors.toSet());
    }
}
