// SPDX-License-Identifier: Apache-2.0
/** A small HTTP/1.1 server whose connections, memory and waiting times are bounded. */
@NullMarked
package io.varve.transport.http;

import org.jspecify.annotations.NullMarked;
