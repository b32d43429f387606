// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import io.varve.client.Order;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Passes the records of topics to a bean's method, as a member of a consumer group. The method returns void, and has one
 * parameter: the value, an {@code Optional} of it, or a {@link io.varve.client.ConsumerRecord}; with a
 * {@link #batchSize}, a {@code List} of them. A record is committed after the method has
 * returned, and retried if it throws. The string attributes may contain placeholders such as {@code ${billing.topic}}.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface VarveListener {
    /** The topics. An element may be a comma-separated list. */
    String[] topics();

    /** The consumer group. */
    String group();

    /** The name in {@link VarveListeners} and in the health details. The default is {@code BEAN.METHOD}. */
    String id() default "";

    /** The number of threads that call the method. */
    String concurrency() default "1";

    /** Which records those threads process in order. */
    Order orderedBy() default Order.PARTITION;

    /** The topic for a record after its last retry; it is created if missing. Without one, that record stops the listener. */
    String deadLetterTopic() default "";

    /** How often a record is retried. The default is {@code varve.listener.retries}. */
    String retries() default "";

    /** The pause before the first retry, such as {@code 2s}. The default is {@code varve.listener.backoff}. */
    String backoff() default "";

    /** The exceptions that are not retried, also as the cause of another. */
    Class<? extends Throwable>[] notRetried() default {};

    /** The most records in one call. The method then takes a {@code List}, and may throw {@link io.varve.client.RecordFailure}. */
    String batchSize() default "";

    /** How long the first record of a batch waits for the others. */
    String batchWait() default "100ms";
}
