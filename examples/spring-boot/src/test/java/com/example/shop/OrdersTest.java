// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.spring.VarveConnectionDetails;
import io.varve.testkit.VarveServer;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;

/** Runs the application against a node of the test kit, which needs no container engine. */
@SpringBootTest
@ExtendWith(OutputCaptureExtension.class)
class OrdersTest {
    @TestConfiguration
    static class Services {
        @Bean
        VarveServer varve() {
            return VarveServer.start();
        }

        @Bean
        VarveConnectionDetails connection(VarveServer varve) {
            return varve::bootstrap;
        }
    }

    @AfterEach
    void empty(@Autowired VarveServer varve) {
        varve.empty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"honey", "tea"})
    void shouldBillAndShipAnOrder(String item, @Autowired Orders orders, CapturedOutput log) {
        orders.place(new Orders.Order("ann", item));

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(log).contains("billed ann for " + item, "shipped " + item + " to ann"));
    }
}
