/**
 * The subclasses of {@link io.varve.client.VarveException}, which identify the reason for a failure. They are named
 * after Kafka's exceptions where the condition is the same. This package depends only on {@code io.varve.client}.
 */
@NullMarked
package io.varve.client.errors;

import org.jspecify.annotations.NullMarked;
