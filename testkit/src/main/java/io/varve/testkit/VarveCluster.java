// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each test real nodes without topics or groups. Tests, and their {@code @BeforeEach} and {@code @AfterEach} methods,
 * may have parameters of the types {@link io.varve.client.VarveClient} and {@link VarveServer}.
 *
 * <p>Nodes go from test to test, also of other classes, and are {@linkplain VarveServer#empty emptied} between them. Tests
 * that run at the same time never share any.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(VarveExtension.class)
public @interface VarveCluster {
    /** How many nodes, 1 to 5. */
    int brokers() default 1;

    /** Topics that each test finds, with one partition each. */
    String[] topics() default {};

    /** Settings of the nodes, each {@code KEY=VALUE}; {@code varve node settings} lists them. */
    String[] settings() default {};
}
