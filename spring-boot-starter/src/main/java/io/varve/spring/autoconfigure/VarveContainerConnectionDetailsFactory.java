// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.spring.VarveConnectionDetails;
import io.varve.testcontainers.VarveContainer;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/** Implements {@code @ServiceConnection} for a {@link VarveContainer}. */
final class VarveContainerConnectionDetailsFactory
        extends ContainerConnectionDetailsFactory<VarveContainer, VarveConnectionDetails> {
    VarveContainerConnectionDetailsFactory() {
        // Spring Boot also asks this factory about other containers, in tests that lack Varve's module.
        super(ANY_CONNECTION_NAME, "io.varve.testcontainers.VarveContainer");
    }

    @Override
    protected VarveConnectionDetails getContainerConnectionDetails(ContainerConnectionSource<VarveContainer> source) {
        return new Details(source);
    }

    private static final class Details extends ContainerConnectionDetails<VarveContainer>
            implements VarveConnectionDetails {
        Details(ContainerConnectionSource<VarveContainer> source) {
            super(source);
        }

        @Override
        public String getBootstrap() {
            return getContainer().getBootstrap();
        }
    }
}
