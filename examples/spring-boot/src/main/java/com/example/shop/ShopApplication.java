// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

@SpringBootApplication
public class ShopApplication {
    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }

    @Bean
    NewTopic ordersTopic() {
        return NewTopic.of("orders", 3);
    }

    @Bean
    NewQueue shippersQueue() {
        return NewQueue.of("shippers", "orders");
    }
}
