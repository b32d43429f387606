// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.errors.TimeoutException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that no public member exposes internal or third-party types, as the package's documentation promises. */
class PublicSignaturesTest {
    private static final List<String> PACKAGES = List.of("io.varve.client", "io.varve.client.errors");
    private static final Pattern QUALIFIED_NAME = Pattern.compile("\\w+(?:[.][\\w$]+)+");
    private static final Pattern ALLOWED_TYPES =
            Pattern.compile("java(x[.]net)?[.].+|io[.]varve[.]client[.](errors[.])?[A-Z].+");

    /** Only an application that has the optional library loads its adapter. */
    private static final List<Class<?>> ADAPTERS = List.of(OpenTelemetryTracing.class, VarveClientMetrics.class);

    @Test
    void shouldShowNoTypesButJavasAndItsOwn() throws Exception {
        List<Class<?>> types = publicTypes();
        assertThat(types).contains(AdminCluster.class, PartitionDescription.Offsets.class, TimeoutException.class);
        List<String> offenders = types.stream()
                .filter(type -> !ADAPTERS.contains(type))
                .flatMap(PublicSignaturesTest::signatures)
                .filter(signature -> QUALIFIED_NAME
                        .matcher(signature)
                        .results()
                        .map(MatchResult::group)
                        .anyMatch(name -> !ALLOWED_TYPES.matcher(name).matches()))
                .toList();
        assertThat(offenders).isEmpty();
    }

    private static List<Class<?>> publicTypes() throws Exception {
        Path classes = Path.of(
                Admin.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        List<Class<?>> types = new ArrayList<>();
        for (String name : PACKAGES) {
            try (Stream<Path> files = Files.list(classes.resolve(name.replace('.', '/')))) {
                for (Path file :
                        files.filter(f -> f.toString().endsWith(".class")).toList()) {
                    Class<?> type = Class.forName(
                            name + "." + file.getFileName().toString().replace(".class", ""));
                    if (isPublic(type)) {
                        types.add(type);
                    }
                }
            }
        }
        return types;
    }

    private static boolean isPublic(Class<?> type) {
        Class<?> around = type.getEnclosingClass();
        return Modifier.isPublic(type.getModifiers()) && (around == null || isPublic(around));
    }

    private static Stream<String> signatures(Class<?> type) {
        Stream<String> parents = Stream.concat(
                        Stream.ofNullable(type.getGenericSuperclass()), Arrays.stream(type.getGenericInterfaces()))
                .map(Type::getTypeName);
        return Stream.of(
                        parents.map(parent -> type.getName() + " is a " + parent),
                        shown(type.getDeclaredFields()).map(Field::toGenericString),
                        shown(type.getDeclaredConstructors()).map(Constructor::toGenericString),
                        shown(type.getDeclaredMethods()).map(Method::toGenericString))
                .flatMap(signatures -> signatures);
    }

    private static <T extends Member> Stream<T> shown(T[] members) {
        return Arrays.stream(members)
                .filter(member -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
                .filter(member -> !member.isSynthetic());
    }
}
