// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a test that provokes problems of {@code varve cluster health}, reads their NEXT column, does what it says, and sees them end.
 * {@code AdviceCoverageTest} requires such a test for every problem.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.SOURCE)
public @interface FollowsAdvice {
    /** The reasons, as string literals. */
    String[] value();
}
