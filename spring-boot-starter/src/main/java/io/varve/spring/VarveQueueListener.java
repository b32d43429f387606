// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Passes the records of topics to a bean's method, as a worker of a queue. The method returns void, and has one
 * parameter: the value, an {@code Optional} of it, a {@link io.varve.client.ConsumerRecord} or a {@link io.varve.client.Delivery}. Returning
 * accepts the record, and throwing releases it for the retries that the queue's configs allow. The attributes may
 * contain placeholders such as {@code ${mail.topic}}.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface VarveQueueListener {
    /** The topics. An element may be a comma-separated list. */
    String[] topics();

    /** The queue. Declare it as a {@link io.varve.client.NewQueue} bean to give it a delivery limit or other configs. */
    String queue();

    /** The name in {@link VarveListeners} and in the health details. The default is {@code BEAN.METHOD}. */
    String id() default "";

    /** The number of threads that call the method. */
    String concurrency() default "1";
}
