// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs JUnit 5 tests against a real cluster. Each test starts without consumer groups, and with only the topics listed
 * in {@link #topics}. Test methods and {@code @BeforeEach} and {@code @AfterEach} methods can declare parameters of the
 * types {@link io.varve.client.VarveClient} and {@link VarveServer}.
 *
 * <p>Tests with the same number of nodes and the same settings reuse a cluster, even across classes. It is
 * {@linkplain VarveServer#empty emptied} between tests. Tests that run in parallel never share a cluster.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(VarveExtension.class)
public @interface VarveCluster {
    /** The number of nodes, from 1 to 5. */
    int brokers() default 1;

    /** The topics to create before each test, with one partition each. */
    String[] topics() default {};

    /** The node settings, each as {@code KEY=VALUE}. The command {@code varve node settings} lists all settings. */
    String[] settings() default {};
}
