// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** A reason why the application cannot start, which Spring Boot reports with its remedy and without a stack trace. */
final class StartupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String description;
    private final String action;

    StartupException(String description, String action, @Nullable Throwable cause) {
        super(description + " " + action, cause);
        this.description = description;
        this.action = action;
    }

    static final class Analyzer extends AbstractFailureAnalyzer<StartupException> {
        @Override
        protected FailureAnalysis analyze(Throwable failure, StartupException cause) {
            return new FailureAnalysis(cause.description, cause.action, cause);
        }
    }
}
