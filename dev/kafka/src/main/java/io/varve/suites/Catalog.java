// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import kafka.integration.KafkaServerTestHarness;
import org.apache.kafka.common.test.api.ClusterTemplate;
import org.apache.kafka.common.test.api.ClusterTest;
import org.apache.kafka.common.test.api.ClusterTests;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** Finds the test methods that use an embedded cluster. */
final class Catalog {
    private Catalog() {}

    /** Prints each method of the given jar as {@code CLASS#METHOD}. */
    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        try (var jar = new JarFile(arguments[0])) {
            for (String file : jar.stream()
                    .map(JarEntry::getName)
                    .filter(name -> name.endsWith("Test.class"))
                    .sorted()
                    .toList()) {
                String name = file.replace(".class", "").replace('/', '.');
                try {
                    methods(name).stream()
                            .map(Method::getName)
                            .distinct()
                            .sorted()
                            .forEach(method -> System.out.println(name + "#" + method));
                } catch (NoClassDefFoundError e) {
                    // These need an OAuth server, Kafka Connect or an older release's tools. None of them could run.
                    if (!name.matches(".*(ClientOAuthIntegration|ClientTelemetry|ConnectPluginPath)Test")) {
                        throw e;
                    }
                }
            }
        }
    }

    static List<Method> methods(String className) throws ClassNotFoundException {
        Class<?> type = Class.forName(className, false, Catalog.class.getClassLoader());
        if (Modifier.isAbstract(type.getModifiers())) {
            return List.of();
        }
        boolean hasHarness = KafkaServerTestHarness.class.isAssignableFrom(type);
        return ReflectionSupport.findMethods(
                type,
                method -> hasHarness
                        ? AnnotationSupport.isAnnotated(method, Testable.class)
                        : hasClusterAnnotation(method),
                HierarchyTraversalMode.TOP_DOWN);
    }

    private static boolean hasClusterAnnotation(Method method) {
        return Arrays.stream(method.getAnnotations())
                .anyMatch(found -> found instanceof ClusterTest
                        || found instanceof ClusterTests
                        || found instanceof ClusterTemplate);
    }
}
