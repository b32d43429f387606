// SPDX-License-Identifier: Apache-2.0
/** A web shop that sends each order to a topic, bills it in a consumer group, and ships it from a queue. */
@NullMarked
package com.example.shop;

import org.jspecify.annotations.NullMarked;
