// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.spring.VarveListener;
import io.varve.spring.VarveQueueListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Orders {
    private static final Logger log = LoggerFactory.getLogger(Orders.class);

    private final Producer<String, Order> producer;

    record Order(String customer, String item) {}

    Orders(Producer<String, Order> producer) {
        this.producer = producer;
    }

    @PostMapping("/orders")
    void place(@RequestBody Order order) {
        producer.sendSync(ProducerRecord.of("orders", order.customer(), order));
    }

    @VarveListener(topics = "orders", group = "billing")
    void bill(Order order) {
        log.info("billed {} for {}", order.customer(), order.item());
    }

    @VarveQueueListener(topics = "orders", queue = "shippers", concurrency = "4")
    void ship(Order order) {
        log.info("shipped {} to {}", order.item(), order.customer());
    }
}
