// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import java.util.Map;
import org.testcontainers.DockerClientFactory;

/** The engine that tests find here, and what they need on its host. */
final class ContainerEngine {
    /** The image under test; of its own name, so that no other is replaced. */
    static final String IMAGE = System.getProperty("varve.it.image", "varve-it");

    /** Why tests are skipped without one. */
    static final String MISSING =
            "no container engine with compose answers; start one, or let dev/docker-engine start one (as root)";

    private ContainerEngine() {}

    static boolean isThere() {
        return DockerClientFactory.instance().isDockerAvailable()
                && ComposeProject.installed().isPresent();
    }

    /** A system with Java, on which Compose also builds {@link #IMAGE}. */
    static String baseImage() {
        return System.getenv().getOrDefault("VARVE_BASE_IMAGE", "eclipse-temurin:25-jre");
    }

    /** How compose is called here, with a project that has no name yet. */
    static ComposeProject compose() {
        return new ComposeProject(ComposeProject.installed().orElseThrow(), "", Map.of("VARVE_IMAGE", IMAGE));
    }
}
